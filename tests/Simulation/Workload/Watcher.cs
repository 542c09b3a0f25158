using System.Text;
using Orleans.Doozer.Consensus;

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
            node.TryReadOld(() => ReadPage(node));
        }

        _world.Queue.After(_random.Between(5_000, 100_000), Poll);
    }

    private void ReadPage(SimNode node)
    {
        var history = node.Replica!.Machine!.History;
        var late = _world.InjectedBug == InjectedBug.WatchResumesOneLate ? 1 : 0;
        var page = history.Read(new(_next + late), (int)_random.Between(1, 20));
        if (page.TooLate)
        {
            SimFailure.Require(
                _next < history.Oldest.Value,
                "history", $"node {node.Index} reported revision {_next} as compacted, but retains {history.Oldest}");
            _next = _random.Between(history.Oldest.Value, history.Head.Value + 1);
            return;
        }

        foreach (var change in page.Events)
        {
            var expected = _world.Checker.Model.Events[(int)(_next - _world.Checker.Model.FirstRevision - 1)];
            SimFailure.Require(
                change.Revision.Value == _next && expected.Revision == _next && change.Path == expected.Path
                && Kind(change.Kind) == expected.Kind && Encoding.UTF8.GetString(change.Value.Span) == expected.Value,
                "history", $"node {node.Index} delivered {change.Kind} {change.Path} at {change.Revision} instead of {expected}");
            SimFailure.Require(
                ModelStamp.Of(change) == expected.Stamp, "stamp",
                $"node {node.Index}: {change.Path} at {change.Revision} has {ModelStamp.Of(change)}, not {expected.Stamp}");
            _next++;
        }

        SimFailure.Require(
            page.Next.Value == _next || page.Events.Count == 0,
            "history", $"node {node.Index} reported the next revision as {page.Next} instead of {_next}");
    }

    private static WriteKind Kind(DoozerEventKind kind) => kind switch
    {
        DoozerEventKind.Set => WriteKind.Set,
        DoozerEventKind.Delete => WriteKind.Delete,
        _ => WriteKind.Nop,
    };
}
