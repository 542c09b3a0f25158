using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Testing;
using Xunit.Abstractions;

namespace Orleans.Doozer.Simulation;

[Collection(nameof(HistoryMemoryTests))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class LeaseMemoryTests(ITestOutputHelper output)
{
    // A dictionary doubles at 156,437 entries, so the table is nearly half empty.
    private const int Leases = 157_000;
    private const int LeasesPerSlot = 100;

    [Fact]
    public void MemoryBytes_LeakedLeasesOnALeader_CoverTheirHeap()
    {
        var value = Encoding.UTF8.GetBytes("3600000 leak");
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var machine = new StateMachine(new() { History = 1, MayDefragment = false });
        var leader = new LeaseManager(NodeId.Parse("SELF"));
        leader.Begin(Slot.Zero, nowMs: 0);

        foreach (var numbers in Enumerable.Range(1, Leases).Chunk(LeasesPerSlot))
        {
            var grants = numbers.Select(id => new Command(null, WriteKind.Set, new LeaseId(id).Path, value, Revision.Clobber));
            machine.Apply(machine.Applied.Next, BatchCodec.Encode([.. grants.Select(CommandCodec.Encode)]));
            machine.ForgetBelow(machine.SnapshotCandidate);
            machine.ReleaseOldStates();
            leader.OnApplied(machine.Applied, machine.Leases, nowMs: 0);
        }

        var heapBytes = GC.GetTotalMemory(forceFullCollection: true) - before;
        output.WriteLine($"A lease takes {heapBytes / Leases} bytes, and counts as {machine.MemoryBytes / Leases}.");
        Assert.Equal(Leases, machine.Leases.All.Count());
        Assert.InRange(machine.MemoryBytes, heapBytes, 2 * heapBytes);
        GC.KeepAlive(leader);
    }
}
