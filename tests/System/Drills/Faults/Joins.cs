using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The steps of <c>join</c>, whose nodes run a copy of the published file with their default data directories.</summary>
internal static class Joins
{
    private const string Written = "/after-the-first";
    private static readonly TimeSpan VotesLimit = Deadline.Of(10);

    public static Fault[] All { get; } =
    [
        new("attach two nodes", async run =>
        {
            var took = await AttachAsync(run, run.Cluster.Storage[1..3], run.Cluster.Storage[0]);
            Require.That(took <= VotesLimit, $"the three nodes voted only after {DrillRun.Format(took)}");
        }),
        new("kill the first", async run =>
        {
            await run.Cluster.Storage[0].KillAsync();
            var took = await Files.WaitForWriteAsync(run, run.Cluster.Storage[1], Written, TimeSpan.FromSeconds(2));
            run.Measure("write after the kill", took);
        }),
        new("attach a fourth", async run =>
        {
            await AttachAsync(run, [run.Cluster.Storage[3]], run.Cluster.Storage[1]);
            using var reader = run.Cluster.Connect(run.Cluster.Storage[3]);
            Require.That(await reader.GetAsync(Written) is ("x", > 0), "the fourth node lacks a write from before it joined");
        }),
    ];

    public static Task StartFirstAsync(DrillRun run)
    {
        Require.That(
            run.Cluster.Setup.Doozerd != Programs.BuiltDoozerd, "'join' needs a published doozerd. Name one with --doozerd.");
        var program = Path.Combine(run.Cluster.Root, "doozerd");
        File.Copy(run.Cluster.Setup.Doozerd, program);
        run.Cluster.Storage.ForEach(node => node.Program = program);
        Start(run, run.Cluster.Storage[0]);
        return run.Cluster.Storage[0].WaitAsync();
    }

    private static async Task<TimeSpan> AttachAsync(DrillRun run, List<Member> nodes, Member peer)
    {
        var start = Stopwatch.GetTimestamp();
        nodes.ForEach(node => Start(run, node, "-a", $"{peer.Address}"));
        await run.Cluster.AgreeAsync(TestTimes.Hang, run.Stop);
        var took = Stopwatch.GetElapsedTime(start);
        run.Measure("votes after the start", took);
        return took;
    }

    private static void Start(DrillRun run, Member node, params string[] attach)
    {
        node.Arguments = ["-l", $"{node.Address}", "-w", "false", .. attach, "--timeout", "5"];
        run.Print($"  $ ./doozerd {string.Join(' ', node.Arguments)}");
        node.Start();
    }
}
