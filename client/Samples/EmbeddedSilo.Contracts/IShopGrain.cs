namespace Orders;

public interface IShopGrain : IGrainWithStringKey
{
    /// <summary>Places an order, and returns its number.</summary>
    Task<long> OrderAsync();

    /// <summary>Returns the number of orders.</summary>
    Task<long> CountAsync();
}
