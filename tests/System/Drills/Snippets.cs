namespace Orleans.Doozer.SystemTests.Drills;

// These are the samples of tests/System/README.md.
internal static partial class Catalog
{
    public static Drill Pauses(DrillOptions options) => new("pauses", "Pauses the leader or a follower under load.")
    {
        Hosts = Hosts.Any,
        Workloads = [new Registers(), new Files(), new Revisions(), .. Extras()],
        Faults = options.Only(
        [
            new("leader", Inject.Pause, Target.Leader, Hold.UpTo(5)),
            new("follower", Freeze, Target.Follower, Hold.UpTo(5)),
        ]),
        Order = Sequence.Shuffled,
        IsDone = After.Rounds(options.Rounds()),
        Checks = [Check.KeepsIdsAsync, KnowsALeaderAsync],
    };

    public static Injection Freeze { get; } =
        Injection.Of("freeze", (_, victim) => victim.Process.Signal("STOP"), (_, victim) => victim.Process.Signal("CONT"));

    public static async Task KnowsALeaderAsync(DrillRun run)
    {
        using var client = run.Cluster.Connect(run.Cluster.Storage[0]);
        Require.That(await client.StatusAsync() is { Leader.Length: > 0 }, "the first node knows no leader");
    }
}

internal sealed class Revisions : Workload
{
    private Revision _last;

    public override async Task CheckRoundAsync()
    {
        await using var doozer = Cluster.ConnectClient();
        var revision = await doozer.NopAsync(Run.Stop);
        Require.That(revision > _last, $"the revision fell from {_last} to {revision}");
        _last = revision;
    }

    public override Task<string> FinishAsync() => Task.FromResult($"the revisions rose to {_last}");
}
