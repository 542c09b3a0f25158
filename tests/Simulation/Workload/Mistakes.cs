using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Makes operator mistakes that affect the voters: copying another cluster's tree, deleting everything, writing invalid node IDs.
/// The store rejects harmful changes, so these may happen at any time.
/// </summary>
internal sealed class Mistakes
{
    private const string Slots = ControlFiles.VotersDirectory + "/";
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Operator _operator;
    private readonly Guid _id;
    private long _sequence;

    public Mistakes(World world, DeterministicRandom random, Operator @operator)
    {
        (_world, _random, _operator, _id) = (world, random, @operator, random.Guid());
        Next();
    }

    public bool Stopped { get; set; }

    private void Next() => _world.Queue.After(_random.Between(100_000, 3_000_000), () =>
    {
        if (!Stopped)
        {
            if (!_operator.HasRecentLoss)
            {
                _world.Trace.Add("mistake", 0);
                _operator.Mistaken++;
                Make(_random.Between(0, 3));
            }

            Next();
        }
    });

    private void Make(long kind)
    {
        switch (kind)
        {
            case 0:
                CopyAnotherCluster();
                break;
            case 1:
                var found = _world.Checker.Model.Files.Below("/ctl").Select(file => file.Key).Where(path => !LeaseId.TryParsePath(path, out _));
                InTurn([.. found.Select(path => One(new(WriteKind.Delete, path)))]);
                break;
            case 2:
                // Try three ways to remove all votes at once.
                var lease = new LeaseId(_random.Between(1, long.MaxValue - 1));
                var slots = _world.Checker.Model.Files.Below(ControlFiles.VotersDirectory).Select(file => file.Key).ToList();
                InTurn([
                    new([], [.. slots.Select(path => new DoozerWrite(WriteKind.Set, path))], []),
                    new([], [.. slots.Select(path => new DoozerWrite(WriteKind.Delete, path))], []),
                    new([], [new(WriteKind.Set, lease.Path, "1000"u8.ToArray()), .. slots.Select(path => new DoozerWrite(WriteKind.Set, path, default, lease))], []),
                ]);
                break;
            default:
                InTurn([One(Set(Slots + _random.Between(0, 6), _random.Chance(500) ? "\n" : _random.Pick(_world.Nodes).Id + "\n"))]);
                break;
        }
    }

    /// <summary>Copies the other cluster's nodes first, so that its voters could appear to have joined.</summary>
    private void CopyAnotherCluster()
    {
        var nodes = Enumerable.Range(0, 3).Select(_ => _random.NodeId()).ToList();
        InTurn([
            One(Set(ControlFiles.Name, "other")),
            .. nodes.Select(node => One(Set(ControlFiles.NodeFile(node, "addr"), "b"))),
            .. nodes.Select((node, i) => One(Set(Slots + i, node.Value))),
        ]);
    }

    private void InTurn(DoozerTransaction[] rest)
    {
        if (rest is [var first, ..])
        {
            var isNodes = _world.InjectedBug == InjectedBug.ForeignMembersCopied
                && first.Then[0].Path.EndsWith("/addr", StringComparison.Ordinal);
            _ = new Call(
                _world, _random, new(isNodes ? null : new RequestId(_id, ++_sequence, 0), first), 3_000_000, _ => InTurn(rest[1..]));
        }
        else
        {
            _operator.Mistaken--;
        }
    }

    private static DoozerWrite Set(string path, string value) => new(WriteKind.Set, path, Encoding.UTF8.GetBytes(value));

    private static DoozerTransaction One(DoozerWrite write) => new([], [write], []);
}
