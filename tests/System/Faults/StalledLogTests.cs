namespace Orleans.Doozer.SystemTests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class StalledLogTests
{
    // The node holds both ends of a pipe that nothing reads. The writer fills it, and exits when the node closes it.
    private const string FullPipe = """
        pipe=$(mktemp -u) && mkfifo "$pipe" && exec 3<>"$pipe" 4>"$pipe" && rm "$pipe" || exit 1
        yes >&4 2>&4 3>&- &
        exec "$@" 2>&4
        """;

    [UnixFact("named pipes in the file system")]
    public async Task Node_StandardErrorIsFull_StartsServesAndStops()
    {
        await using var cluster = new DoozerdCluster(
            ClusterPlan.OnLoopback(1) with { Wrapper = _ => ["sh", "-c", FullPipe, "sh"] });
        var node = cluster.Nodes[0];

        node.Start();

        await DoozerdCluster.WaitForVotersAsync([node]);
        await Wait.UntilAsync(
            async () => (await Programs.RunAsync(Programs.Doozer, ["-a", node.Uri, "put", "/a", "1"])).ExitCode == 0,
            "the node accepts a write");
        Assert.Equal(0, await node.StopAsync());
    }
}
