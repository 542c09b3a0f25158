using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Grains;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>
/// Tests a node whose silo is not active yet. It has its votes and can reach its peers, but they cannot reach it.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StartingNodeTests
{
    [Fact]
    public async Task Node_ItsSiloIsNotActiveYet_IsNotElectedAndDecidesWithTheOthersOnceItIs()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var gate = new Gate();
        await using var cluster = await TestCluster.StartWithElectionsAsync(
            3,
            options =>
            {
                options.OnDisk = true;
                options.ConfigureSilo = silo => silo.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(
                    services => gate.For(services.GetRequiredService<IOptions<SiloOptions>>().Value.SiloName));
            },
            timeout.Token);
        using var opened = gate;
        var leader = (await cluster.LeaderAsync(timeout.Token)).Index;
        var (late, alone) = ((leader + 1) % 3, (leader + 2) % 3);
        gate.Closed = cluster.Node(late).Id.Value;
        await cluster.StopNodeAsync(late);

        var starting = cluster.StartNodeAsync(late);
        await gate.Reached.Task.WaitAsync(timeout.Token);
        await cluster.StopNodeAsync(leader);

        // Two of three nodes are running, and the inactive one has also lost the leader. This wait spans several elections. The
        // other node may have been elected while the old leader was still running, in which case it cannot commit.
        var reply = await WriteWithShortTimeoutAsync(cluster.Node(alone), timeout.Token);
        var elected = cluster.Node(alone).Leader;
        gate.Dispose();
        await starting;
        Assert.Contains(reply.Error, new[] { DoozerErrorCode.Unavailable, DoozerErrorCode.OutcomeUnknown });
        Assert.NotEqual(gate.Closed, elected.Value);
        await cluster.LeaderAsync(timeout.Token);
        Assert.True((await cluster.ClientOf(alone).SetAsync("/written", default, Revision.Clobber, timeout.Token)).IsFile);
    }

    private static async Task<WriteReply> WriteWithShortTimeoutAsync(DoozerTestNode node, CancellationToken stop)
    {
        var options = node.Services.GetRequiredService<IOptions<DoozerOptions>>().Value;
        var normal = options.RequestTimeout;
        options.RequestTimeout = TimeSpan.FromSeconds(2);
        var request = new WriteRequest(node.Store.NewRequestId(), WriteKind.Set, "/written", default, Revision.Clobber);
        var reply = await node.Store.WriteAsync(request, stop);
        options.RequestTimeout = normal;
        return reply;
    }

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
