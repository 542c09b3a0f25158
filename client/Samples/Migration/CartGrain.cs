namespace Carts;

public interface ICartGrain : IGrainWithStringKey
{
    Task AddAsync(string item);

    Task<string> DescribeAsync();

    Task EmptyAsync();
}

[GenerateSerializer]
public sealed class Cart
{
    [Id(0)]
    public List<string> Items { get; set; } = [];
}

/// <summary>A shopping cart that is emptied a day after its last change.</summary>
public sealed class CartGrain([PersistentState("cart")] IPersistentState<Cart> cart) : Grain, ICartGrain, IRemindable
{
    private const string Expiry = "expiry";
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    public async Task AddAsync(string item)
    {
        await this.RegisterOrUpdateReminder(Expiry, Lifetime, Lifetime);
        cart.State.Items.Add(item);
        await cart.WriteStateAsync();
    }

    public async Task<string> DescribeAsync() =>
        await this.GetReminder(Expiry) is null ? $"[{Items()}]" : $"[{Items()}], expires";

    public async Task EmptyAsync()
    {
        await cart.ClearStateAsync();
        if (await this.GetReminder(Expiry) is { } reminder)
        {
            await this.UnregisterReminder(reminder);
        }
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => EmptyAsync();

    private string Items() => string.Join(", ", cart.State.Items);
}
