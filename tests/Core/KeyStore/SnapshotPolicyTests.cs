using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class SnapshotPolicyTests
{
    private static readonly ReplicaOptions Options = new()
    {
        SnapshotSlots = 100,
        SnapshotRevisions = long.MaxValue,
        SnapshotBytes = long.MaxValue,
    };

    [Fact]
    public void IsDue_NodesWithTheSameLog_AtDifferentTimesWithinAQuarterOfTheLimit()
    {
        var machine = Commands.NewMachine(history: 1);
        var paces = Enumerable.Range(0, 50).Select(node => new SnapshotPolicy(Options, new DeterministicRandom((ulong)node))).ToList();
        var due = new Dictionary<SnapshotPolicy, long>();
        for (var slot = 0; slot < 200; slot++)
        {
            machine.ApplyOne(Commands.Set("/x"));
            foreach (var pace in paces.Where(pace => !due.ContainsKey(pace) && pace.IsDue(machine)))
            {
                due[pace] = machine.SnapshotCandidate - machine.BaseSlot;
            }
        }

        Assert.Equal(paces.Count, due.Count);
        Assert.All(due.Values, slots => Assert.InRange(slots, 75, 125));
        Assert.True(due.Values.Distinct().Count() > 20, $"the nodes' snapshots are not staggered: {string.Join(' ', due.Values.Order())}");
    }

    [Fact]
    public void Begin_ManyTimes_VariesTheIntervalToTheNextSnapshot()
    {
        var machine = Commands.NewMachine(history: 1);
        for (var slot = 0; slot <= 100; slot++)
        {
            machine.ApplyOne(Commands.Set("/x"));
        }

        Assert.Equal(100, machine.SnapshotCandidate - machine.BaseSlot);

        var pace = new SnapshotPolicy(Options, new DeterministicRandom(1));
        var answers = new List<bool>();
        for (var i = 0; i < 100; i++)
        {
            answers.Add(pace.IsDue(machine));
            pace.Begin();
        }

        Assert.InRange(answers.Count(isDue => isDue), 25, 75);
    }
}
