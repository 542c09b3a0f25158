using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>
/// Tests a node whose silo is not active yet. It has its votes and can reach its peers, but they cannot reach it.
/// </summary>
public sealed class StartingNodeTests
{
    [Fact]
    public async Task Node_ItsSiloIsNotActiveYet_IsNotElectedAndDecidesWithTheOthersOnceItIs()
    {
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(40));
        var gate = new Gate();
        await using var cluster = await DoozerTestCluster.StartAsync(
            3,
            options =>
            {
                options.OnDisk = true;
                options.ConfigureNode = (_, node) => node.RequestTimeout = TimeSpan.FromSeconds(2);
                options.ConfigureSilo = silo => silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(
                    services => gate.For(services.GetRequiredService<IOptions<SiloOptions>>().Value.SiloName));
            },
            patience.Token);
        using var opened = gate;
        var leader = (await cluster.LeaderAsync(patience.Token)).Index;
        var (late, alone) = ((leader + 1) % 3, (leader + 2) % 3);
        gate.Closed = cluster.Node(late).Id.Value;
        await cluster.StopNodeAsync(late);

        var starting = cluster.StartNodeAsync(late);
        await gate.Reached.Task.WaitAsync(patience.Token);
        await cluster.StopNodeAsync(leader);

        // Two of three nodes are running, and the inactive one has also lost the leader. This wait spans several elections. The
        // other node may have been elected while the old leader was still running, in which case it cannot commit.
        var reply = await WriteAsync(cluster.Node(alone).Store, patience.Token);
        var elected = cluster.Node(alone).Leader;
        gate.Dispose();
        await starting;
        Assert.Contains(reply.Error, new[] { DoozerErrorCode.Unavailable, DoozerErrorCode.OutcomeUnknown });
        Assert.NotEqual(gate.Closed, elected.Value);
        await cluster.LeaderAsync(patience.Token);
        Assert.True((await cluster.ClientOf(alone).SetAsync("/written", default, Revision.Clobber, patience.Token)).IsFile);
    }

    private static Task<WriteReply> WriteAsync(IStoreNode store, CancellationToken stop) =>
        store.WriteAsync(new WriteRequest(store.NewRequestId(), WriteKind.Set, "/written", default, Revision.Clobber), stop);

    /// <summary>Blocks a silo after its stores are open and before it joins the cluster.</summary>
    private sealed class Gate : IDisposable
    {
        private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string? Closed { get; set; }

        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => _opened.TrySetResult();

        public ILifecycleParticipant<ISiloLifecycle> For(string silo) => new Participant(this, silo);

        private sealed class Participant(Gate gate, string silo) : ILifecycleParticipant<ISiloLifecycle>
        {
            public void Participate(ISiloLifecycle lifecycle) =>
                lifecycle.Subscribe(nameof(Gate), ServiceLifecycleStage.ApplicationServices, WaitAsync);

            private async Task WaitAsync(CancellationToken stop)
            {
                if (silo == gate.Closed)
                {
                    gate.Reached.TrySetResult();
                    await gate._opened.Task.WaitAsync(stop);
                }
            }
        }
    }
}
