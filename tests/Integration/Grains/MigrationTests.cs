using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Placement;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>Tests that activations leave nothing behind.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class MigrationTests
{
    [Fact]
    public async Task ThousandHolders_DeactivatedMigratedAndReactivated_NeverWaitAndLeaveNothing()
    {
        const int Count = 1000;
        var holders = new ConcurrentDictionary<long, HolderGrain>();
        await using var cluster = await TestCluster.StartAsync(3, options => options.ConfigureSilo = silo =>
            silo.Configure<DoozerClientOptions>(TestCluster.UseLongTimeouts)
                .Services.AddSingleton(holders));
        var limit = new ParallelOptions { MaxDegreeOfParallelism = 50 };

        await Parallel.ForAsync(0, Count, limit, async (key, _) => await ActivateAsync(key));
        Assert.Equal(Count, await CountLocksAsync());
        await cluster.UntilAsync(() => cluster.CountWatches().Sum() >= Count, "not all watches are open");
        await Parallel.ForAsync(0, Count, limit, async (key, token) =>
        {
            await DeactivateAsync(key);
            var before = await ActivateAsync(key);
            var target = cluster.Nodes.Select(node => node.Silo.SiloAddress)
                .First(silo => !silo.Equals(before.Address.SiloAddress));
            before.Migrate(new() { [IPlacementDirector.PlacementHintKey] = target }, token);
            await before.Deactivated;
            Assert.Equal(target, (await ActivateAsync(key)).Address.SiloAddress);
        });
        await Parallel.ForAsync(0, Count, limit, async (key, _) => await DeactivateAsync(key));

        Assert.Equal(0, await CountLocksAsync());
        await cluster.UntilAsync(() => cluster.CountWatches().Sum() == 0, "watches are left over");

        async Task<IGrainContext> ActivateAsync(int key)
        {
            Assert.True(await cluster.ClusterClient.GetGrain<IHolderGrain>(key).WasLockFreeAsync());
            await cluster.Client.SetAsync($"/holders/{key}", "", Revision.Clobber);
            await holders[key].Notified.Task.WaitAsync(TestTimes.Hang);
            return holders[key].GrainContext;
        }

        Task DeactivateAsync(int key)
        {
            holders[key].GrainContext.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The test requested it."));
            return holders[key].GrainContext.Deactivated;
        }

        ValueTask<int> CountLocksAsync() => cluster.Client.WalkAsync($"{LockTarget.Exclusive("holder").Path}**").CountAsync();
    }
}

public interface IHolderGrain : IGrainWithIntegerKey
{
    Task<bool> WasLockFreeAsync();
}

public sealed class HolderGrain(GrainDoozer doozer, ConcurrentDictionary<long, HolderGrain> holders) : Grain, IHolderGrain
{
    private IDoozerLock? _held;

    public TaskCompletionSource Notified { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        var key = this.GetPrimaryKeyLong();
        holders[key] = this;
        _held = await doozer.TryAcquireLockAsync($"holder{key}", TimeSpan.Zero, cancellationToken: cancellationToken);
        doozer.Watch($"/holders/{key}", _held?.Token, (_, _) => Task.FromResult(Notified.TrySetResult()));
    }

    public Task<bool> WasLockFreeAsync() => Task.FromResult(_held is not null);
}
