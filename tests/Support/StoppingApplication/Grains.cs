using Orleans.Placement;

namespace Orleans.Doozer.StoppingApplication;

internal interface ICounterGrain : IGrainWithStringKey
{
    Task AddAsync();
}

internal interface ILedgerGrain : IGrainWithStringKey
{
    Task PostAsync();
}

/// <summary>Counts in memory, and saves the count only when it is deactivated.</summary>
[PreferLocalPlacement]
internal sealed class CounterGrain([PersistentState("count")] IPersistentState<List<int>> count, Settings settings)
    : Grain, ICounterGrain
{
    public Task AddAsync()
    {
        count.State.Add(1);
        return Task.CompletedTask;
    }

    public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
    {
        Events.Print("grains");
        await Task.Delay(settings.Deactivation, CancellationToken.None);
        await count.WriteStateAsync(CancellationToken.None);
    }
}

/// <summary>The grain that the job calls last. It is activated on any silo.</summary>
internal sealed class LedgerGrain : Grain, ILedgerGrain
{
    public Task PostAsync() => Task.CompletedTask;
}
