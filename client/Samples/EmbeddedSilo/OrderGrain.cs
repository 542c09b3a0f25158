using Orleans.Streams;

namespace Orders;

public enum OrderStatus { Open, Paid, Canceled }

[GenerateSerializer, Alias("order")]
public sealed record Order(
    [property: Id(0)] string Customer, [property: Id(1)] OrderStatus Status, [property: Id(2)] DateTime Placed);

public sealed record OrderRow(Guid Id, string Customer, OrderStatus Status, DateTime Placed);

[GenerateSerializer, Alias("payment-due")]
public sealed record PaymentDue;

public interface IOrderGrain : IGrainWithGuidKey
{
    Task<Guid> PlaceAsync(string customer);

    Task<bool> PayAsync();
}

/// <summary>An order that cancels itself unless it is paid within 30 minutes.</summary>
[ImplicitStreamSubscription("timeouts")]
public sealed class OrderGrain([PersistentState("order")] IPersistentState<Order> order) : Grain, IOrderGrain
{
    private IAsyncStream<PaymentDue> Timeouts =>
        this.GetStreamProvider("events").GetStream<PaymentDue>("timeouts", this.GetPrimaryKey());

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        Timeouts.SubscribeAsync((_, _) => CloseAsync(OrderStatus.Canceled));

    public async Task<Guid> PlaceAsync(string customer)
    {
        await order.WriteStateAsync(commit =>
        {
            order.State = new(customer, OrderStatus.Open, DateTime.UtcNow);
            commit.Publish(Timeouts, new PaymentDue(), TimeSpan.FromMinutes(30));
        });
        return this.GetPrimaryKey();
    }

    public Task<bool> PayAsync() => CloseAsync(OrderStatus.Paid);

    // The timeout also arrives after a payment or a deletion, and can arrive twice.
    private async Task<bool> CloseAsync(OrderStatus status)
    {
        if (!order.RecordExists || order.State.Status != OrderStatus.Open)
        {
            return false;
        }

        await order.WriteStateAsync(_ => order.State = order.State with { Status = status });
        return true;
    }
}
