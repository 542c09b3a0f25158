using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the pages that a node pushes to a client with its own Orleans connection.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class OrleansPushTests : IOutgoingGrainCallFilter
{
    private int _pushes;
    private Func<IOutgoingGrainCallContext, Task> _handlePage = context => context.Invoke();

    [Fact]
    public async Task Watch_SmallAndLargeChangesBeyondOneRequest_ArePushedAndDeliveredOnceInOrder()
    {
        await using var cluster = await StartAsync();
        var watches = cluster.GetService<OpenStores>(0).GetStore("default").Watches;
        var memory = watches.Directories.Services.Memory.PushedPages;
        await using (var client = PushedClient.Connect(cluster, wait: TimeSpan.FromSeconds(1)))
        {
            await WriteAndReceiveAsync(client, changes: 100);
        }

        Assert.InRange(_pushes, 1, 99);
        watches.Streams.Remove(TimeSpan.FromTicks(-1));
        Assert.Equal(0, memory.Used);
    }

    [Fact]
    public async Task Watch_PushedPagesNeverLeaveTheSilo_LosesNoChangeAndPollsInstead()
    {
        _handlePage = _ => new TaskCompletionSource().Task;
        await using var cluster = await StartAsync();
        await using var client = PushedClient.Connect(cluster, wait: TimeSpan.FromMilliseconds(500));
        await WriteAndReceiveAsync(client, changes: 10);
        var dropped = _pushes;

        await WriteAndReceiveAsync(client, changes: 10);

        Assert.Equal(dropped, _pushes);
        Assert.NotEqual(0, dropped);
    }

    [Fact]
    public async Task Watch_CallFilterRejectsPushedPages_ReceivesThemAsReplies()
    {
        _handlePage = _ => throw new UnauthorizedAccessException();
        await using var cluster = await StartAsync();
        await using var client = PushedClient.Connect(cluster, wait: TimeSpan.FromSeconds(1));

        await WriteAndReceiveAsync(client, changes: 10);

        // After a loss, the client would have stopped asking for pushes.
        Assert.InRange(_pushes, 10, int.MaxValue);
    }

    [Fact]
    public async Task Watch_CallFilterThrowsAfterSendingSomePages_DeliversEachChangeOnce()
    {
        _handlePage = async context =>
        {
            await context.Invoke();
            if (_pushes % 5 < 2)
            {
                throw new InvalidOperationException("the filter has failed");
            }
        };
        await using var cluster = await StartAsync();
        await using var client = PushedClient.Connect(cluster, wait: TimeSpan.FromSeconds(1));

        await WriteAndReceiveAsync(client, changes: 40);
    }

    Task IOutgoingGrainCallFilter.Invoke(IOutgoingGrainCallContext context)
    {
        if (context.InterfaceMethod.DeclaringType != typeof(IPageObserver))
        {
            return context.Invoke();
        }

        Interlocked.Increment(ref _pushes);
        return _handlePage(context);
    }

    private static async Task WriteAndReceiveAsync(DoozerClient client, int changes)
    {
        await using var watch = client.WatchAsync("/f", (await client.RevisionAsync()).Next).GetAsyncEnumerator();
        for (var i = 1; i <= changes; i++)
        {
            var next = watch.MoveNextAsync().AsTask();
            var revision = await client.SetAsync("/f", new string('x', i == 50 ? 10_000 : 1), Revision.Clobber);

            Assert.True(await next.WaitAsync(TestTimes.Hang));
            Assert.Equal(revision, watch.Current.Revision);
        }
    }

    private Task<DoozerTestCluster> StartAsync() =>
        TestCluster.StartAsync(1, options => options.ConfigureSilo = silo => silo.AddOutgoingGrainCallFilter(this));
}
