using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Watches the history while switching nodes. It must receive each change exactly once, in order and unaltered, or a justified
/// "too late".
/// </summary>
internal sealed class Watcher
{
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private long _next = 1;

    public Watcher(World world, DeterministicRandom random)
    {
        (_world, _random) = (world, random);
        _next = world.Checker.Model.FirstRevision + 1;
        Poll();
    }

    private void Poll()
    {
        var node = _random.Pick(_world.Nodes);
        if (node.HasState && !node.Frozen)
        {
            var history = node.Replica!.Machine!.History;
            node.TryReadOld(() => _next = ReadPage(node, history, _next));
            StartSlowRead(node, history);
        }

        _world.Queue.After(_random.Between(5_000, 100_000), Poll);
    }

    private void StartSlowRead(SimNode node, History history)
    {
        if (!_world.HasOldValueFiles)
        {
            return;
        }

        var from = _random.Between(history.Oldest.Value, history.Head.Value + 1);
        node.LoadSlowly(history, new(from), () => ReadPage(node, history, from));
    }

    /// <summary>Checks a page, and returns the revision that follows it.</summary>
    private long ReadPage(SimNode node, History history, long next)
    {
        var late = _world.InjectedBug == InjectedBug.WatchResumesOneLate ? 1 : 0;
        var page = history.Read(new(next + late), (int)_random.Between(1, 20));
        if (page.TooLate)
        {
            SimFailure.Require(
                next < history.Oldest.Value,
                "history", $"node {node.Index} reported revision {next} as compacted, but retains {history.Oldest}");
            return _random.Between(history.Oldest.Value, history.Head.Value + 1);
        }

        foreach (var change in page.Events)
        {
            var expected = _world.Checker.Model.Events[(int)(next - _world.Checker.Model.FirstRevision - 1)];
            var isPurge = expected is { Path: ControlPaths.PurgedVersions, Kind: WriteKind.Set };
            var visible = isPurge ? PurgedPath.Hash(expected.Value) : expected.Value;
            SimFailure.Require(
                change.Revision.Value == next && expected.Revision == next && change.Path == expected.Path
                && Kind(change.Kind) == expected.Kind && Encoding.UTF8.GetString(change.Value.Span) == visible,
                "history", $"node {node.Index} delivered {change.Kind} {change.Path} at {change.Revision} instead of {expected}");
            SimFailure.Require(
                ModelStamp.Of(change) == expected.Stamp, "stamp",
                $"node {node.Index}: {change.Path} at {change.Revision} has {ModelStamp.Of(change)}, not {expected.Stamp}");
            next++;
        }

        SimFailure.Require(
            page.Next.Value == next || page.Events.Count == 0,
            "history", $"node {node.Index} reported the next revision as {page.Next} instead of {next}");
        return next;
    }

    private static WriteKind Kind(DoozerEventKind kind) => kind switch
    {
        DoozerEventKind.Set => WriteKind.Set,
        DoozerEventKind.Delete => WriteKind.Delete,
        _ => WriteKind.Nop,
    };
}
