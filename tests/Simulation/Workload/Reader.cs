using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Issues linearizable reads at any node: voters, non-voters and lagging nodes.</summary>
internal sealed class Reader
{
    private readonly World _world;
    private readonly DeterministicRandom _random;

    public Reader(World world, DeterministicRandom random)
    {
        (_world, _random) = (world, random);
        world.Queue.After(random.Between(0, 500_000), Next);
    }

    public bool Stopped { get; set; }

    /// <summary>Starts a read at a node.</summary>
    /// <returns>The token that identifies the read at that node.</returns>
    public static long Read(World world, SimNode node, string path, Action done)
    {
        var (floor, calledUs) = (world.OnlyHistory ? 0 : world.Checker.Acknowledged, world.Queue.NowUs);
        return node.Read(view =>
        {
            world.History.Read(path, Check(world, node, path, floor, view), calledUs);
            CheckPast(world, node, path);
            VersionChecker.Require(world.Checker.Model, node, path, view);
            done();
        });
    }

    /// <summary>Checks that a read at a retained revision returns the historical value.</summary>
    private static void CheckPast(World world, SimNode node, string path)
    {
        var history = node.Replica!.Machine!.History;
        var kept = history.Head.Value - history.Oldest.Value + 1;
        var revision = new Revision(history.Oldest.Value + (kept <= 0 ? 0 : world.Queue.NowUs % kept));
        if (kept > 0)
        {
            SimFailure.Require(
                history.TryGetView(revision, out var view) && view.Revision == revision,
                "history", $"node {node.Index} retains revision {revision}, but returned {view?.Revision}");
            RequireValue(world, node, path, view!);
        }
    }

    private static string? Check(World world, SimNode node, string path, long floor, StoreView view)
    {
        var revision = view.Revision.Value;
        SimFailure.Require(
            revision >= floor,
            "linearizable read", $"node {node.Index} read at revision {revision} after revision {floor} was acknowledged");
        world.Checker.Acknowledge(revision);
        return RequireValue(world, node, path, view);
    }

    private static string? RequireValue(World world, SimNode node, string path, StoreView view)
    {
        var revision = view.Revision.Value;
        var file = view.Get(path);
        var value = file.Revision.IsFile ? Encoding.UTF8.GetString(file.Value.Span) : null;
        var expected = world.Checker.Model.ValueAt(path, revision);
        SimFailure.Require(
            value == expected, "value read", $"node {node.Index} returned {value} instead of {expected} for {path}@{revision}");
        var (stamp, given) = (ModelStamp.Of(view.GetEntry(path)), value is null ? default : world.Checker.Model.StampAt(file.Revision.Value));
        SimFailure.Require(
            stamp == given, "stamp", $"node {node.Index} returned {stamp} instead of {given} for {path}@{file.Revision}");
        return value;
    }

    private void Next()
    {
        if (Stopped)
        {
            return;
        }

        var node = _random.Pick(_world.Nodes);
        var path = $"/k/{_random.Between(1, _world.Options.Keys)}";
        var timeoutUs = _random.Between(10_000, 4_000_000);
        node.Run(() =>
        {
            var reader = Read(_world, node, path, () => { });
            node.RunLater(timeoutUs, () => node.StopReading(reader));
        });
        _world.Queue.After(_random.Between(1_000, Math.Max(5 * _world.Options.ThinkUs, 30_000)), Next);
    }
}
