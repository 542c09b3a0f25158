using Orleans.Concurrency;
using Orleans.Streams;

namespace Orleans.Doozer.SystemTests.Drills;

internal interface IDrillTallyGrain : IGrainWithStringKey
{
    /// <summary>Reads the stored state.</summary>
    Task<DrillTally> ReadAsync();
}

internal interface IDrillSalesGrain : IDrillTallyGrain
{
    Task PlaceAsync(int amount);
}

internal interface IDrillBillingGrain : IDrillTallyGrain;

internal interface IDrillLedgerGrain : IDrillTallyGrain;

internal interface IDrillMailGrain : IGrainWithStringKey;

[GenerateSerializer]
internal sealed record DrillOrder([property: Id(0)] int Amount, [property: Id(1)] byte[] Body);

/// <summary>Counts orders. The amounts are random, so that a lost order and a repeated one do not cancel each other.</summary>
[GenerateSerializer]
internal sealed class DrillTally
{
    [Id(0)]
    public long Count { get; set; }

    [Id(1)]
    public long Sum { get; set; }

    public void Add(int amount)
    {
        Count++;
        Sum += amount;
    }
}

/// <summary>Saves orders and publishes them. It is reentrant, so that Orleans merges its writes.</summary>
[Reentrant]
internal sealed class DrillSalesGrain([PersistentState("state")] IPersistentState<DrillTally> state, BillingLoad load)
    : Grain, IDrillSalesGrain
{
    public async Task PlaceAsync(int amount)
    {
        var orders = BillingLoad.StreamOf(this, BillingLoad.Orders);
        var order = BillingLoad.CreateOrder(amount);
        if (load.UsesTwoCalls)
        {
            state.State.Add(amount);
            await state.WriteStateAsync();
            await orders.OnNextAsync(order);
            return;
        }

        await state.WriteStateAsync(commit =>
        {
            state.State.Add(amount);
            commit.Publish(orders, order);
        });
    }

    public async Task<DrillTally> ReadAsync()
    {
        await state.ReadStateAsync();
        return state.State;
    }
}

[ImplicitStreamSubscription(BillingLoad.Orders)]
internal sealed class DrillBillingGrain : PublishingGrain<DrillTally>, IDrillBillingGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        BillingLoad.StreamOf(this, BillingLoad.Orders).SubscribeAsync(BillAsync);

    public async Task<DrillTally> ReadAsync()
    {
        await ReadStateAsync();
        return State;
    }

    private async Task BillAsync(DrillOrder order, StreamSequenceToken? token)
    {
        if (order.Amount == BillingLoad.RefusedAmount && File.Exists(BillingLoad.RefuseFile))
        {
            throw new Streaming.EventRejectedException("The drill refuses this order.");
        }

        while (File.Exists(BillingLoad.PauseFile))
        {
            await Task.Delay(CallLoad.Pause);
        }

        BillingLoad.Report(await WriteStateOnceAsync(token, commit =>
        {
            State.Add(order.Amount);
            commit.Publish(BillingLoad.StreamOf(this, BillingLoad.Bills), BillingLoad.CreateBill(order));
        }));
    }
}

[ImplicitStreamSubscription(BillingLoad.Bills)]
internal sealed class DrillLedgerGrain([PersistentState("state")] IPersistentState<DrillTally> state) : Grain, IDrillLedgerGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        BillingLoad.StreamOf(this, BillingLoad.Bills).SubscribeAsync(async (bill, token) =>
            BillingLoad.Report(await state.WriteStateOnceAsync(token, _ => state.State.Add(bill.Amount))));

    public async Task<DrillTally> ReadAsync()
    {
        await state.ReadStateAsync();
        return state.State;
    }
}

/// <summary>A second subscriber of the bills. While it fails, booked bills stay in their queues.</summary>
[ImplicitStreamSubscription(BillingLoad.Bills)]
internal sealed class DrillMailGrain : Grain, IDrillMailGrain
{
    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        BillingLoad.StreamOf(this, BillingLoad.Bills).SubscribeAsync(SendAsync);

    private Task SendAsync(DrillOrder bill, StreamSequenceToken? token)
    {
        if (File.Exists(BillingLoad.HoldFile))
        {
            throw new InvalidOperationException("The drill holds the bills.");
        }

        if (this.GetPrimaryKeyString() == BillingLoad.BouncingShop && File.Exists(BillingLoad.BounceFile))
        {
            throw new Streaming.EventRejectedException("The drill refuses to mail this bill.");
        }

        return Task.CompletedTask;
    }
}
