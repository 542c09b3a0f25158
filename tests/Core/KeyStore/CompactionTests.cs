using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests the snapshots of a replica whose disk has little room.</summary>
public sealed class CompactionTests
{
    private static readonly NodeId Leader = NodeId.Parse("LEADER");
    private static readonly Ballot Ballot = new(1, Leader);
    private static readonly string Large = new('x', 500_000);
    private readonly Effects _effects = new();

    [Fact]
    public void Tick_DiskBecomesShort_ReplacesTheLogOnce()
    {
        var replica = Create(new());
        Apply(replica, Set("/a", Large), Set("/a", Large), Set("/a", Large));
        Assert.Null(_effects.SnapshotDue);

        replica.Disk.Room = new(1_000_000, IsShort: true);
        replica.Tick(0, _effects);
        Assert.Equal(new Slot(3), _effects.SnapshotDue?.State.Slot);

        _effects.Clear();
        replica.SnapshotSaved(new(3), 0, _effects);
        Apply(replica, Set("/b"));
        Assert.Equal(new(3), replica.Acceptor.Log.TruncatedTo);
        Assert.Null(_effects.SnapshotDue);
    }

    [Fact]
    public void Apply_NoSnapshotFits_WaitsUntilTheStoreHasShrunk()
    {
        var replica = Create(new() { SnapshotSlots = 2, State = new() { History = 1 } });
        replica.Disk.Room = new(400_000, IsShort: true);
        Apply(replica, [.. Enumerable.Repeat(Set("/a", Large), 6)]);
        Assert.Null(_effects.SnapshotDue);

        Apply(replica, Set("/a"));

        Assert.Equal(new Slot(7), _effects.SnapshotDue?.State.Slot);
    }

    private static Replica Create(ReplicaOptions options)
    {
        var chunks = SnapshotCodec.Encode(NewMachine().CaptureAt(Slot.Zero), [new(new(1), new([Leader]))]);
        return new(NodeId.Parse("SELF"), options, PersistedState.Empty, SnapshotCodec.Decode(chunks), seed: 1);
    }

    private void Apply(Replica replica, params Command[] commands)
    {
        foreach (var command in commands)
        {
            var slot = replica.Applied.Next;
            var page = new Fetched([new(slot, Ballot, Batch(command))], slot, SnapshotNeeded: false, Leader, Ballot);
            replica.Receive(Leader, page, 0, _effects);
            Assert.Equal(slot, replica.Applied);
        }
    }
}
