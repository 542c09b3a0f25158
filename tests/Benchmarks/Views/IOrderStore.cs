namespace Orleans.Doozer.Benchmarks.Views;

/// <summary>The operations that the <c>views</c> command compares. A number also selects the silo.</summary>
internal interface IOrderStore
{
    /// <summary>The number of orders of each customer.</summary>
    const int OrdersPerCustomer = 10;

    string Name { get; }

    /// <summary>Adds the orders with the numbers of a range.</summary>
    Task FillAsync(int first, int count);

    Task<int> CountOrdersAsync(int customer);

    Task UpdateAsync(int order, int status);

    /// <summary>Stores an account whose address no other account has.</summary>
    Task SaveAccountAsync(long account, string email);

    static string CustomerOf(int order) => $"customer-{order / OrdersPerCustomer}";
}
