using System.Diagnostics;
using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests;

/// <summary>Stops a whole cluster, as 'docker compose down' does, while an application uses it.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StopTests(ITestOutputHelper output)
{
    private static readonly TimeSpan Limit = Deadline.Of(4);

    [UnixFact("SIGTERM")]
    public async Task AllNodes_StoppedTogetherUnderWritesAndAWatch_ExitWithoutWaiting()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        using var stop = new CancellationTokenSource();
        var written = 0;
        var uses = Enumerable.Range(0, 8).Select(writer => WriteAsync(doozer, $"/app/{writer}", () => Interlocked.Increment(ref written), stop.Token))
            .Append(WatchAsync(doozer, stop.Token)).ToList();
        await Wait.UntilAsync(() => Task.FromResult(Volatile.Read(ref written) > 500), "the cluster acknowledges writes");

        var watch = Stopwatch.StartNew();
        var ends = await Task.WhenAll(cluster.Nodes.Select(async node => (Code: await node.StopAsync(), At: watch.Elapsed)));

        await stop.CancelAsync();
        await Task.WhenAll(uses);
        output.WriteLine(string.Join(", ", ends.Select(end => $"{end.At.TotalSeconds:0.0} s")));
        Assert.All(ends, end => Assert.True(end.Code == 0 && end.At < Limit, $"{end}"));
    }

    /// <summary>Orleans treats this as a startup failure.</summary>
    [UnixFact("SIGTERM")]
    public async Task Node_StoppedDuringStartup_ExitsWithZeroAndNoError()
    {
        await using var cluster = new DoozerdCluster(ClusterPlan.OnLoopback(1));
        var node = cluster.Nodes[0];
        node.Start();
        await Wait.UntilAsync(() => Task.FromResult(node.Log.Contains("the leader is", StringComparison.Ordinal)), "the node reports a leader");

        Assert.Equal(0, await node.StopAsync());

        Assert.False(node.Log.Contains("xception", StringComparison.Ordinal), node.Log);
    }

    private static async Task WriteAsync(DoozerClient doozer, string path, Action written, CancellationToken stop)
    {
        try
        {
            while (true)
            {
                await doozer.SetAsync(path, "x"u8.ToArray(), Revision.Clobber, stop);
                written();
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or DoozerException)
        {
            // The cluster has stopped.
        }
    }

    private static async Task WatchAsync(DoozerClient doozer, CancellationToken stop)
    {
        try
        {
            await foreach (var change in doozer.WatchAsync("/app/*", new(1), stop))
            {
                Assert.StartsWith("/app/", change.Path, StringComparison.Ordinal);
            }
        }
        catch (OperationCanceledException)
        {
            // The cluster has stopped.
        }
    }
}
