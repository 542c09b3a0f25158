using Microsoft.Extensions.DependencyInjection;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Transactions.Abstractions;

namespace Orleans.Doozer.SystemTests.Drills;

internal interface IDrillAccountGrain : IGrainWithStringKey
{
    [Transaction(TransactionOption.Join)]
    Task<long> AddAsync(long amount);

    [Transaction(TransactionOption.Join)]
    Task<long> ReadAsync();
}

/// <summary>Works on a pair of accounts. Each method returns the balances of the debited and the credited one.</summary>
internal interface IDrillTellerGrain : IGrainWithStringKey
{
    [Transaction(TransactionOption.Create)]
    Task<long[]> TransferAsync();

    [Transaction(TransactionOption.Create)]
    Task<long[]> ReadAsync();
}

internal interface IDrillCounterGrain : IGrainWithStringKey
{
    Task<long> IncrementAsync();
}

internal interface IDrillHolderGrain : IGrainWithStringKey
{
    /// <summary>Tries to acquire or keep the lock for this silo, and returns its fencing token while it is held.</summary>
    Task<long?> HoldAsync();
}

internal interface IDrillReminderGrain : IGrainWithStringKey
{
    Task SetAsync();
}

[GenerateSerializer]
internal sealed class DrillAmount
{
    [Id(0)]
    public long Value { get; set; }
}

[Reentrant, PreferLocalPlacement]
internal sealed class DrillAccountGrain([TransactionalState("balance")] ITransactionalState<DrillAmount> balance)
    : Grain, IDrillAccountGrain
{
    public Task<long> AddAsync(long amount) => balance.PerformUpdate(state => state.Value += amount);

    public Task<long> ReadAsync() => balance.PerformRead(state => state.Value);
}

[StatelessWorker(1), Reentrant]
internal sealed class DrillTellerGrain : Grain, IDrillTellerGrain
{
    private IDrillAccountGrain Debited => GrainFactory.GetGrain<IDrillAccountGrain>($"{this.GetPrimaryKeyString()}-debited");

    private IDrillAccountGrain Credited => GrainFactory.GetGrain<IDrillAccountGrain>($"{this.GetPrimaryKeyString()}-credited");

    public async Task<long[]> TransferAsync() => [await Debited.AddAsync(-1), await Credited.AddAsync(1)];

    public async Task<long[]> ReadAsync() => [await Debited.ReadAsync(), await Credited.ReadAsync()];
}

[RandomPlacement]
internal sealed class DrillCounterGrain : Grain<DrillAmount>, IDrillCounterGrain
{
    public async Task<long> IncrementAsync()
    {
        State.Value++;
        try
        {
            await WriteStateAsync();
        }
        catch
        {
            // The outcome is unknown, so the next activation reads the state again.
            DeactivateOnIdle();
            throw;
        }

        return State.Value;
    }
}

[StatelessWorker(1)]
internal sealed class DrillHolderGrain : Grain, IDrillHolderGrain
{
    private IDoozerLock? _held;

    public async Task<long?> HoldAsync()
    {
        // A constructor parameter would make the startup of every silo in this assembly wait for the store.
        var doozer = ServiceProvider.GetRequiredService<GrainDoozer>();
        _held ??= await doozer.TryAcquireLockAsync(this.GetPrimaryKeyString(), TimeSpan.FromSeconds(5));
        if (_held is { Lost.IsCancellationRequested: true } lost)
        {
            _held = null;
            await lost.DisposeAsync();
        }

        return _held?.Token.Value;
    }
}

[RandomPlacement]
internal sealed class DrillReminderGrain : Grain, IDrillReminderGrain, IRemindable
{
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(3);

    public Task SetAsync() => this.RegisterOrUpdateReminder("drill", Period, Period);

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        DrillEvent.Print(new(DrillEventKind.ReminderFired, this.GetPrimaryKeyString()));
        return Task.CompletedTask;
    }
}
