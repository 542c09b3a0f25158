using System.Runtime.CompilerServices;
using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Restarts a replica whose log is much longer than its history, as when snapshots lag behind the writes.</summary>
public sealed class RestartTests
{
    private const int Slots = 200;
    private const int ValueBytes = 1000;
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly Ballot Ballot = new(1, Self);
    private static readonly ReplicaOptions Options = new()
    {
        LogMemoryBytes = 5 * ValueBytes,
        State = new() { HistoryBytes = 10 * ValueBytes },
    };

    [Fact]
    public void Restart_LongLog_ReleasesBatchesAndValuesDuringTheReplay()
    {
        var batches = new List<WeakReference>();
        var aliveAtTheEnd = 0;

        var replica = Restart(decidedTo: Slots, Entries());

        Assert.Equal(Slots, replica.Applied.Value);
        Assert.InRange(aliveAtTheEnd, 1, 20);
        Assert.Equal(ValueBytes, replica.Machine!.CaptureAt(replica.Machine.SnapshotCandidate).View.Get("/f").Value.Length);
        Assert.Throws<InvariantViolationException>(() => replica.Machine.CaptureAt(new(Slots - 20)));

        IEnumerable<AcceptedEntry> Entries()
        {
            for (var slot = 1; slot <= Slots; slot++)
            {
                yield return Tracked(slot, batches);
            }

            GC.Collect();
            aliveAtTheEnd = batches.Count(batch => batch.IsAlive);
        }
    }

    [Fact]
    public void Restart_UndecidedEntriesExceedTheMemoryLimit_PromisesReportThemAll()
    {
        var replica = Restart(decidedTo: 100, Enumerable.Range(1, Slots).Select(Entry));

        var reply = replica.Acceptor.Receive(new Prepare(new(2, Self), new(101)), []);

        Assert.Equal((100, Slots), (replica.Applied.Value, replica.Acceptor.HighestVoted.Value));
        Assert.Equal(Enumerable.Range(101, 100), Assert.IsType<Promise>(reply).Entries.Select(entry => (int)entry.Slot.Value));
    }

    private static Replica Restart(int decidedTo, IEnumerable<AcceptedEntry> entries)
    {
        var machine = StateMachine.CreateGenesis([Set("/ctl/node/SELF/addr"), Set("/ctl/cal/0", "SELF")], Options.State);
        var voters = new ConfigurationChange(new(1), new VotingConfiguration([Self]));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(Slot.Zero), [voters]));
        return new(Self, Options, new(Ballot, Slot.Zero, new(decidedTo), entries), snapshot, seed: 1);
    }

    private static AcceptedEntry Entry(int slot) => new(new(slot), Ballot, Batch(Set("/f", new string('x', ValueBytes))));

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static AcceptedEntry Tracked(int slot, List<WeakReference> batches)
    {
        var entry = Entry(slot);
        batches.Add(new(entry.Batch));
        return entry;
    }
}
