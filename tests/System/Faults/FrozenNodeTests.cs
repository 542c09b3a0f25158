namespace Orleans.Doozer.SystemTests;

/// <summary>Pauses a process, while its clients wait, until the other nodes continue without it.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class FrozenNodeTests(SharedCluster shared)
{
    private static readonly TimeSpan MaxWait = Deadline.Of(20);

    [UnixFact("SIGSTOP")]
    public async Task Node_FrozenUntilItIsDeclaredDead_ServesAgainInSecondsInTheSameProcessWithTheSameId()
    {
        var cluster = await shared.StartAsync();
        await using var load = new CrashLoad([.. cluster.Nodes.Select(node => node.Address)], pause: TimeSpan.FromMilliseconds(5));
        using var board = new StatusPoller([.. cluster.Nodes.Select(node => node.Address)]);
        using var membership = new MembershipView();
        var before = (await board.WaitUntilAgreedAsync(MaxWait, default)).Reports;
        load.Start(writersPerNode: 4);
        await load.WaitForWritesAsync(200);
        var frozen = cluster.Nodes[2];
        var lives = CountLives();

        frozen.Signal("STOP");
        await membership.WaitUntilDeadAsync(before[2].Node, cluster.Nodes[0].Address, MaxWait, default);
        await load.WaitForWritesAsync(200);
        frozen.Signal("CONT");

        // Its clients' in-flight writes cannot be decided, and the restarted silo must not wait 30 s for them.
        await Wait.UntilAsync(
            () => Task.FromResult(frozen.Log.Contains("The other nodes declared this node dead", StringComparison.Ordinal)), "the node learns that it was declared dead");
        await Wait.UntilAsync(() => Task.FromResult(CountLives() > lives), "the node serves again", MaxWait);
        var (_, after) = await board.WaitUntilAgreedAsync(MaxWait, default);
        await load.StopAsync();

        Assert.False(frozen.Process.HasExited);
        Assert.Equal(before.Select(report => report.Node), after.Select(report => report.Node));
        Assert.Empty(load.Stale);
        await Judge.RequireKeptAsync([frozen.Address], [.. load.Acknowledged]);

        int CountLives() => frozen.Log.Split("serves on").Length;
    }
}
