using Orleans.EventSourcing;
using Orleans.Providers;
using Orleans.Streams;

namespace Orleans.Doozer.SystemTests.Security;

/// <summary>Counts its calls. Each implementation persists the count at another moment, or in another form.</summary>
internal interface ITallyGrain : IGrainWithStringKey
{
    Task AddAsync();

    /// <summary>Returns the count that the grain has persisted.</summary>
    Task<int> ReadAsync();
}

[GenerateSerializer]
internal sealed class Tally
{
    [Id(0)]
    public int Count { get; set; }
}

[GenerateSerializer]
internal sealed record TallyAdded([property: Id(0)] int Amount);

internal sealed class CallTallyGrain : Grain<Tally>, ITallyGrain
{
    public Task AddAsync()
    {
        State.Count++;
        return WriteStateAsync();
    }

    public Task<int> ReadAsync() => Task.FromResult(State.Count);
}

internal sealed class ClearingTallyGrain : Grain<Tally>, ITallyGrain
{
    public async Task AddAsync()
    {
        var count = State.Count;
        await ClearStateAsync();
        State.Count = count + 1;
        await WriteStateAsync();
    }

    public Task<int> ReadAsync() => Task.FromResult(State.Count);
}

internal sealed class TimerTallyGrain : Grain<Tally>, ITallyGrain
{
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);
    private int _buffered;

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        this.RegisterGrainTimer(FlushAsync, Period, Period);
        return Task.CompletedTask;
    }

    public Task AddAsync()
    {
        _buffered++;
        return Task.CompletedTask;
    }

    public Task<int> ReadAsync() => Task.FromResult(State.Count);

    private async Task FlushAsync()
    {
        if (_buffered > 0)
        {
            State.Count += Interlocked.Exchange(ref _buffered, 0);
            await WriteStateAsync();
        }
    }
}

internal sealed class DeactivationTallyGrain : Grain<Tally>, ITallyGrain
{
    private bool _isChanged;

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) =>
        _isChanged ? WriteStateAsync() : Task.CompletedTask;

    public Task AddAsync()
    {
        State.Count++;
        _isChanged = true;
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public Task<int> ReadAsync() => Task.FromResult(State.Count);
}

[LogConsistencyProvider(ProviderName = "LogStorage")]
internal sealed class EventLogTallyGrain : JournalTallyGrain;

[LogConsistencyProvider(ProviderName = "StateStorage")]
internal sealed class SnapshotTallyGrain : JournalTallyGrain;

internal abstract class JournalTallyGrain : JournaledGrain<Tally, TallyAdded>, ITallyGrain
{
    public Task AddAsync()
    {
        RaiseEvent(new TallyAdded(1));
        return ConfirmEvents();
    }

    public Task<int> ReadAsync() => Task.FromResult(State.Count);

    protected override void TransitionState(Tally state, TallyAdded @event) => state.Count += @event.Amount;
}

/// <summary>Its count is the number of its subscriptions. It uses several streams, so that no record grows large.</summary>
internal sealed class SubscriptionTallyGrain : Grain, ITallyGrain
{
    public const string Provider = "tally-streams";
    private const int SubscriptionsPerStream = 50;
    private int _count;

    public override Task OnActivateAsync(CancellationToken cancellationToken) => ReadAsync();

    public async Task AddAsync()
    {
        await StreamAt(_count).SubscribeAsync((int _, StreamSequenceToken? _) => Task.CompletedTask);
        _count++;
    }

    public async Task<int> ReadAsync()
    {
        _count = 0;
        int found;
        do
        {
            found = (await StreamAt(_count).GetAllSubscriptionHandles()).Count;
            _count += found;
        }
        while (found == SubscriptionsPerStream);
        return _count;
    }

    private IAsyncStream<int> StreamAt(int count) =>
        this.GetStreamProvider(Provider).GetStream<int>(this.GetPrimaryKeyString(), count / SubscriptionsPerStream);
}
