using Orleans.Doozer.SystemTests.Network;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Partitions five nodes in network namespaces in various ways. At most one side may write, and all nodes must recover
/// automatically.
/// </summary>
internal sealed class Cuts(ScriptRun run, DoozerdCluster cluster, NetworkLab lab)
{
    private const int Nodes = 5;

    /// <summary>A short timeout, so that unresponsive nodes keep receiving new requests.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>Gets the partition names that <c>--only</c> accepts.</summary>
    public static IReadOnlyList<string> Names { get; } =
        ["follower-off", "leader-off", "leader-deaf", "leader-mute", "follower-deaf", "follower-mute", "split"];

    public static async Task<int> RunAsync(string doozerd, TimeSpan hold, IReadOnlyList<string> names, int? seed, CancellationToken stop)
    {
        NetworkLab? made = null;
        try
        {
            using var lab = made = new NetworkLab(Nodes);
            var plan = Plan(lab) with { Program = doozerd };
            return await ScriptRun.RunAsync(
                seed, run => run.WithClusterAsync(plan, cluster => new Cuts(run, cluster, lab).RunAsync(hold, names)), stop);
        }
        catch (NoNetworkException exception) when (made is null)
        {
            ScriptRun.Output.WriteLine(exception.Message);
            return 1;
        }
    }

    /// <summary>Plans one node in each namespace.</summary>
    public static ClusterPlan Plan(NetworkLab lab) =>
        new(lab.Addresses) { Wrapper = lab.Wrapper, Options = ["--voters", $"{lab.Addresses.Count}"] };

    /// <summary>Creates a load with a short request timeout.</summary>
    public static ScriptLoad CreateLoad(NetworkLab lab) => new(lab.Addresses, MaxWait);

    private async Task<string> RunAsync(TimeSpan hold, IReadOnlyList<string> names)
    {
        await using var load = CreateLoad(lab);
        using var board = new StatusPoller(load.Nodes);
        load.Start();
        var results = new List<PartitionResult>();
        var trial = new PartitionTrial(lab, cluster, load);
        foreach (var name in names)
        {
            var cut = Choose(name, StatusPoller.FindLeader(await board.QueryAsync()));
            var result = await trial.RunAsync(cut, hold, run.Stop);
            results.Add(result);
            run.Print($"{cut.Name}: {Describe(result)}; {await load.RequireKeptAsync()}");
        }

        return $"{results.Count} cuts of at least {hold.TotalSeconds:0} s; cut node dead for Orleans: {Summary(result => result.Dead)}; "
            + $"first write of the majority: {Summary(result => result.FirstWrite)}; after the heal all serve: {Summary(result => result.Serving)}, "
            + $"all agree: {Summary(result => result.Agreed)}; {CountRestarts()} silos restarted automatically; {await load.StopAndCheckAsync()}";

        string Summary(Func<PartitionResult, TimeSpan?> what) => ScriptRun.Summary([.. results.Select(what).OfType<TimeSpan>()]);
    }

    private Partition Choose(string name, int leader) => name switch
    {
        "follower-off" => Partition.Off("a follower is isolated", Another(leader), Nodes),
        "leader-off" => Partition.Off("the leader is isolated", leader, Nodes),
        "leader-deaf" => Partition.Deaf("the leader cannot receive", leader, Nodes),
        "leader-mute" => Partition.Mute("the leader cannot send", leader, Nodes),
        "follower-deaf" => Partition.Deaf("a follower cannot receive", Another(leader), Nodes),
        "follower-mute" => Partition.Mute("a follower cannot send", Another(leader), Nodes),
        _ => Split(),
    };

    private Partition Split()
    {
        var order = run.Shuffle(Enumerable.Range(0, Nodes));
        return Partition.Split("2-2-1", order[..2], order[2..4], order[4..]);
    }

    private int Another(int leader) => (leader + 1 + run.Random.Next(Nodes - 1)) % Nodes;

    private int CountRestarts() => cluster.Nodes.Sum(
        node => node.Log.Split('\n').Count(line => line.Contains("The other nodes declared this node dead", StringComparison.Ordinal)));

    private static string Describe(PartitionResult result) =>
        (result.FirstWrite is { } first ? $"majority's first write after {ScriptRun.Seconds(first)}, " : "no side writes, ")
        + (result.Dead is { } dead ? $"dead for Orleans after {ScriptRun.Seconds(dead)}, " : "")
        + $"minority asked {result.Asked} times and silent; after the heal all serve in {ScriptRun.Seconds(result.Serving)}, agree in "
        + ScriptRun.Seconds(result.Agreed);
}
