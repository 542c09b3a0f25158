using Orleans.Streams;

namespace StreamsSilo;

internal interface ILedgerGrain : IGrainWithStringKey
{
    /// <summary>Returns the numbers of the events that the state has applied.</summary>
    Task<List<long>> ListAsync();
}

internal interface IPromptLedgerGrain : ILedgerGrain;

internal interface IHeldLedgerGrain : ILedgerGrain;

/// <summary>Applies each event of the namespace <c>once</c> exactly once.</summary>
internal abstract class LedgerGrain : PublishingGrain<List<long>>, ILedgerGrain
{
    public const string Namespace = "once";

    public override Task OnActivateAsync(CancellationToken cancellationToken) =>
        Inbox.StreamOf(this, Namespace).SubscribeAsync(ReceiveAsync);

    public Task<List<long>> ListAsync() => Task.FromResult(State);

    protected virtual Task ReceiveAsync(Order order, StreamSequenceToken? token) =>
        WriteStateOnceAsync(token, _ => State.Add(order.Number));
}

/// <summary>Ignores the file <c>hold</c>, and prints <c>delivered prompt/KEY/NUMBER</c> also for a repeated event.</summary>
[ImplicitStreamSubscription(Namespace)]
internal sealed class PromptLedgerGrain : LedgerGrain, IPromptLedgerGrain
{
    protected override async Task ReceiveAsync(Order order, StreamSequenceToken? token)
    {
        await base.ReceiveAsync(order, token);
        Console.WriteLine($"delivered prompt/{this.GetPrimaryKeyString()}/{order.Number}");
    }
}

/// <summary>Hangs while the file <c>hold</c> exists, which keeps the batch and the other ledger's mark in the store.</summary>
[ImplicitStreamSubscription(Namespace)]
internal sealed class HeldLedgerGrain(Inbox inbox) : LedgerGrain, IHeldLedgerGrain
{
    protected override async Task ReceiveAsync(Order order, StreamSequenceToken? token)
    {
        await inbox.HandlerOf(StreamId.Create(Namespace, this.GetPrimaryKeyString()))(order, token);
        await base.ReceiveAsync(order, token);
    }
}
