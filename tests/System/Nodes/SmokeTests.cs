namespace Orleans.Doozer.SystemTests;

/// <summary>The end-to-end test of the first tier: three doozerd processes, both client transports and the CLI.</summary>
public sealed class SmokeTests
{
    [Fact]
    public async Task ThreeNodes_LeaderIsKilled_KeepServingWritesReadsWatchesAndLocks()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        await using var overOrleans = DoozerClient.Connect(cluster.Uri, new() { RequestTimeout = TestTimes.Hang });
        await using var overTcp = DoozerClient.Connect(cluster.Uri, new() { RequestTimeout = TestTimes.Hang, SinglePort = true });
        var before = await overOrleans.CreateAsync("/smoke/before", "first");
        var watched = overTcp.WatchAsync("/smoke/*", before).Take(2).Select(change => change.Revision).ToListAsync().AsTask();
        var firstLock = await overOrleans.AcquireLockAsync("smoke");
        await firstLock.DisposeAsync();

        await cluster.Nodes[await cluster.FindLeaderAsync()].KillAsync();

        var after = await overTcp.CreateAsync("/smoke/after", "second");
        Assert.Equal("second", (await overOrleans.GetAsync("/smoke/after"))?.Text);
        Assert.Equal([before, after], await watched.WaitAsync(TestTimes.Hang));
        await using var secondLock = await overTcp.AcquireLockAsync("smoke");
        Assert.True(secondLock.Token > firstLock.Token, "the fencing token did not increase");
        var read = await Programs.RunAsync(Programs.Doozer, ["get", "/smoke/before"], uri: cluster.Uri);
        Assert.Equal((0, "first"), (read.ExitCode, read.Output));
    }
}
