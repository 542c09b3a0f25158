using System.Globalization;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Nodes that stop and start again on their data directories, under a writer and a watcher.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class RestartTests
{
    [Fact]
    public async Task Leader_StopsAndStartsWhileWriting_NoAcknowledgedWriteIsLostAndNoEventMissed()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await using var cluster = await TestCluster.StartAsync(3, options => options.OnDisk = true, timeout.Token);
        var stopped = (await cluster.LeaderAsync(timeout.Token)).Index;

        var from = (await cluster.Client.RevisionAsync(cancellationToken: timeout.Token)).Next;
        using var stop = new CancellationTokenSource();
        var writing = WriteUntilAsync(cluster.Client, stop.Token);
        var watched = new List<DoozerEvent>();
        using var stopWatching = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token);
        var watching = WatchAsync(cluster.Client, from, watched, stopWatching.Token);

        await cluster.UntilAsync(() => Seen(watched) >= 20, "the watcher received too few events", timeout.Token);
        await cluster.StopNodeAsync(stopped);
        var seen = Seen(watched);
        await cluster.UntilAsync(
            () => Seen(watched) >= seen + 20, "writes did not continue with two of three nodes", timeout.Token);
        var node = await cluster.StartNodeAsync(stopped);
        await cluster.UntilAsync(() => node.IsVoter && !node.Leader.IsNone, "the restarted node did not rejoin", timeout.Token);
        seen = Seen(watched);
        await cluster.UntilAsync(() => Seen(watched) >= seen + 20, "writes did not continue after the restart", timeout.Token);
        await stop.CancelAsync();

        var written = await writing;
        await cluster.UntilAsync(() => Seen(watched) >= written.Count, "the watcher did not see every write", timeout.Token);
        await stopWatching.CancelAsync();
        await watching;
        Assert.Equal(written, watched.Select(change => change.Revision));
        for (var index = 0; index < 3; index++)
        {
            var names = await cluster.ClientOf(index).ListAsync("/w", cancellationToken: timeout.Token);
            Assert.Equal(written.Count, names.Count);
        }
    }

    [Fact]
    public async Task AllNodes_StopAndStart_KeepStateHistoryAndIdentities()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await using var cluster = await TestCluster.StartWithElectionsAsync(3, options => options.OnDisk = true, timeout.Token);
        var old = await cluster.Client.CreateAsync("/kept", Bytes.Of("old"), timeout.Token);
        var kept = await cluster.Client.SetAsync("/kept", Bytes.Of("new"), old, timeout.Token);
        var ids = cluster.Nodes.Select(node => node.Id).ToList();
        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.StopNodeAsync));
        await Task.WhenAll(Enumerable.Range(0, 3).Select(cluster.StartNodeAsync));
        Assert.Equal(ids, cluster.Nodes.Select(node => node.Id));
        for (var index = 0; index < 3; index++)
        {
            var entry = await cluster.ClientOf(index).GetAsync("/kept", cancellationToken: timeout.Token);
            Assert.Equal(("new", kept), (entry.Text(), entry!.Revision));
            var before = await cluster.ClientOf(index).GetAsync("/kept", DoozerRead.At(old), timeout.Token);
            Assert.Equal("old", before.Text());
        }

        var next = await cluster.Client.SetAsync("/kept", Bytes.Of("after"), kept, timeout.Token);
        Assert.True(next > kept);
    }

    [Fact]
    public async Task Majority_IsGone_WritesFailAsUnavailableOrUnknownAndLocalReadsWork()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        await using var cluster = await TestCluster.StartAsync(3, cancellationToken: timeout.Token);
        await cluster.Client.CreateAsync("/here", Bytes.Of("x"), timeout.Token);
        await cluster.StopNodeAsync(1);
        await cluster.StopNodeAsync(2);
        Assert.Equal("x", (await cluster.ClientOf(0).GetAsync("/here", DoozerRead.Local, timeout.Token)).Text());

        // Only calls that must fail get short timeouts.
        cluster.GetService<IOptions<DoozerOptions>>(0).Value.RequestTimeout = TimeSpan.FromSeconds(1);
        await using var client = new DoozerClient(cluster.ClusterClient, new() { RequestTimeout = TimeSpan.FromSeconds(2) });
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => client.GetAsync("/here", cancellationToken: timeout.Token));
        var error = await Assert.ThrowsAnyAsync<DoozerException>(() => client.NopAsync(timeout.Token));
        Assert.Contains(error.Code, new[] { DoozerErrorCode.Unavailable, DoozerErrorCode.OutcomeUnknown });
    }

    private static async Task<List<Revision>> WriteUntilAsync(IDoozer client, CancellationToken stop)
    {
        var written = new List<Revision>();
        while (!stop.IsCancellationRequested)
        {
            var name = written.Count.ToString("D6", CultureInfo.InvariantCulture);
            written.Add(await client.CreateAsync("/w/" + name, default, CancellationToken.None));
        }

        return written;
    }

    private static async Task WatchAsync(IDoozer client, Revision from, List<DoozerEvent> watched, CancellationToken stop)
    {
        try
        {
            await foreach (var change in client.WatchAsync("/w/*", from, stop))
            {
                lock (watched)
                {
                    watched.Add(change);
                }
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The test cancelled the watch.
        }
    }

    private static int Seen(List<DoozerEvent> watched)
    {
        lock (watched)
        {
            return watched.Count;
        }
    }
}
