namespace Orleans.Doozer.Benchmarks.Views;

[GenerateSerializer]
public sealed class Order
{
    [Id(0)]
    public string? Customer { get; set; }

    [Id(1)]
    public int Status { get; set; }

    [Id(2)]
    public string? Email { get; set; }
}

public sealed record OrderRow(long Id, string Customer, int Status);

public interface IOrderGrain : IGrainWithIntegerKey
{
    Task SaveAsync(string customer, int status);
}

public interface IAccountGrain : IGrainWithIntegerKey
{
    Task SaveAsync(string email);
}

/// <summary>A grain with a view.</summary>
public sealed class OrderGrain : Grain<Order>, IOrderGrain
{
    public Task SaveAsync(string customer, int status)
    {
        State.Customer = customer;
        State.Status = status;
        return WriteStateAsync();
    }
}

/// <summary>A grain with a unique key.</summary>
public sealed class AccountGrain : Grain<Order>, IAccountGrain
{
    public Task SaveAsync(string email)
    {
        State.Email = email;
        return WriteStateAsync();
    }
}
