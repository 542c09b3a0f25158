using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// A faulty or compromised member that occasionally sends impossible messages. Each must be rejected without effect. Nothing
/// protects a store from a voter whose false votes are plausible.
/// </summary>
internal sealed class FaultyMember
{
    private const long Far = long.MaxValue - 5;
    private static readonly byte[] Garbage = [9, 0, 0, 0, 1];
    private readonly World _world;
    private readonly DeterministicRandom _random;

    public FaultyMember(World world, DeterministicRandom random)
    {
        (_world, _random) = (world, random);
        Next();
    }

    public bool Stopped { get; set; }

    private void Next() => _world.Queue.After(_random.Between(10_000, 1_000_000), () =>
    {
        if (!Stopped)
        {
            var (faulty, victim) = (_random.Pick(_world.Nodes), _random.Pick(_world.Nodes));
            if (faulty != victim && victim.IsUp && !victim.Frozen && !faulty.Gone)
            {
                victim.ReceiveImpossible(faulty, Invent(victim, faulty.Id));
            }

            Next();
        }
    });

    private Message Invent(SimNode victim, NodeId self)
    {
        var replica = victim.Replica!;
        var (next, log) = (Ballot.Max(replica.Acceptor.Promised, replica.Ballot).NextFor(self), replica.Acceptor.Log);

        // Rounds are unsigned: 2^64 - 3, slightly above 2^63, and below 2^63 unless a node has promised that.
        var round = _random.Of(-3, long.MinValue + (1L << 40), _world.Options.ForgedPromise ? -3 : Far);
        var (far, applied) = (new Ballot(round, self), replica.Applied);
        var slot = new Slot(_random.Of(Far, -3, 1L << 50));
        return _random.Between(0, 12) switch
        {
            0 => new Prepare(far, applied.Next),
            1 => new Prepare(next, slot),
            2 => new Accept(new(applied.Next, far, []), applied),
            3 => new Accept(new(applied.Next, next, Garbage), applied),
            4 => new Accept(new(applied + (1 << 26), next, []), applied),
            5 => new Accept(new(applied.Next, next, []), slot),
            6 => new HeartbeatReply(replica.Ballot, new(-1), slot, 0),

            // A second batch under the same ballot, which may belong to this node or another.
            7 when log[log.Highest] is { Batch.Length: > 0 } held && held.Ballot == replica.Acceptor.Promised =>
                new Accept(held with { Batch = [] }, new(held.Slot.Value - 1)),
            8 => new Heartbeat(far, applied, new(1), 0, 0),
            9 => new Promise(replica.Ballot, applied.Next, [], Slot.Zero, true),
            10 => new Rejected(replica.Ballot, new(-3, self)),
            11 => new Fetched([new(applied.Next, Ballot.Zero, Garbage)], applied.Next, false, self, replica.Ballot),
            _ => new Fetch(slot),
        };
    }
}
