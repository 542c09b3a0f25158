using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests that callers reach other nodes, although Orleans keeps each grain key on its first route.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RouteTests
{
    [Fact]
    public async Task StorageSilo_StillCopiesTheStore_UsesAnotherNode()
    {
        var copy = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var cluster = await TestCluster.StartAsync(1, options => options.ConfigureSilo = silo =>
            silo.AddOutgoingGrainCallFilter(async call =>
            {
                if (call.MethodName == "FetchSnapshot")
                {
                    await copy.Task;
                }

                await call.Invoke();
            }));
        var joining = cluster.AddNodeAsync(votes: false);
        await cluster.UntilAsync(() => cluster.Nodes.Count == 2, "the second silo has not started");
        var doozer = cluster.ClientOf(1);

        var written = await doozer.SetAsync("/a", "x", Revision.Missing);

        Assert.Equal("x", (await doozer.GetAsync("/a"))!.Text);
        Assert.Equal(written, (await doozer.WaitAsync("/a", written).WaitAsync(TestTimes.Hang)).Revision);
        Assert.False(cluster.Node(1).Store.HasJoined);
        copy.SetResult();
        await joining;
    }

    [Fact]
    public async Task Callers_AllKeysArePinnedToOneNode_SpreadToANewNode()
    {
        await using var cluster = await TestCluster.StartAsync(1, options => options.ConfigureSilo = silo =>
            silo.AddIncomingGrainCallFilter(ReportNodeAsync));
        await PinAsync(cluster.Client);
        var routing = (await cluster.AddRoutingSiloAsync()).ServiceProvider.GetRequiredService<IDoozer>();
        await PinAsync(routing);

        var added = await cluster.AddNodeAsync();

        foreach (var caller in (IDoozer[])[cluster.Client, routing])
        {
            await cluster.DefaultStore.UntilAsync(async () => (await caller.ListAsync("/")).Contains(added.Id.Value));
        }

        static Task PinAsync(IDoozer caller) => Task.WhenAll(Enumerable.Range(0, 16).Select(_ => caller.ListAsync("/")));

        static async Task ReportNodeAsync(IIncomingGrainCallContext call)
        {
            await call.Invoke();
            if (call is { Grain: IStoreGrain grain, Result: ListReply reply })
            {
                call.Result = reply with { Names = [(await grain.Route()).Node] };
            }
        }
    }

    [Fact]
    public async Task Watch_NoWatchGrainIsReachable_UsesAStoreChannel()
    {
        await using var cluster = await TestCluster.StartAsync(1, options => options.ConfigureClient = client =>
            client.AddOutgoingGrainCallFilter(call =>
                call.InterfaceMethod.DeclaringType == typeof(IWatchGrain) ? throw new TimeoutException() : call.Invoke()));
        var written = await cluster.Client.SetAsync("/a", "x", Revision.Missing);

        var change = await cluster.Client.WaitAsync("/a", written).WaitAsync(TestTimes.Hang);

        Assert.Equal(written, change.Revision);
    }
}
