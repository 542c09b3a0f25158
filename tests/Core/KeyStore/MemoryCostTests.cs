using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class MemoryCostTests
{
    [Fact]
    public void MemoryBytes_RandomWrites_EqualThoseOfTheRestoredStoreAndThePredictedGrowth()
    {
        var (machine, random) = (NewMachine(), new Random(1));
        for (var i = 1; i <= 300; i++)
        {
            var path = string.Concat(Enumerable.Range(0, random.Next(1, 4)).Select(_ => $"/{(char)('a' + random.Next(3))}"));
            var command = random.Next(2) == 0 ? Delete(path) : Set(path, new('x', random.Next(50)), request: Request(i));
            var (before, predicted) = (machine.Current.MemoryBytes, MemoryCost.Growth(machine, command));

            var outcome = machine.ApplyOne(command);

            var growth = Math.Max(0, machine.Current.MemoryBytes - before);
            Assert.Equal(outcome.Error == DoozerErrorCode.None ? predicted : 0, growth);
            Assert.InRange(predicted, 0, MemoryCost.MaxGrowth(command));
            Assert.Equal(Reload(machine, machine.Applied).MemoryBytes, machine.MemoryBytes);
        }
    }

    [Fact]
    public void MemoryBytes_DeepPath_CountsEveryDirectoryUntilTheFileIsDeleted()
    {
        var (machine, path) = (NewMachine(), string.Concat(Enumerable.Repeat("/a", 500)));

        machine.ApplyOne(Set(path));
        Assert.InRange(machine.Current.MemoryBytes, 70_000, 80_000);

        machine.ApplyOne(Delete(path));
        Assert.Equal(0, machine.Current.MemoryBytes);
    }

    [Fact]
    public void History_TinyChanges_IsLimitedByTheirMemory()
    {
        var machine = new StateMachine(new() { WholeStateRevisions = 1, HistoryMemoryBytes = 10 * MemoryCost.RevisionBytes });

        for (var i = 0; i < 100; i++)
        {
            machine.ApplyOne(Set("/a"));
        }

        Assert.Equal(new(91), machine.History.Oldest);
        Assert.Equal(new(90), machine.SnapshotCandidate);
    }

    [Fact]
    public void History_LongPath_CountsTwoBytesForEachCharacter()
    {
        const int Revisions = 10;
        var path = "/" + new string('p', 999);
        var memoryBytes = Revisions * (MemoryCost.RevisionBytes + (2 * path.Length));
        var machine = new StateMachine(new() { HistoryMemoryBytes = memoryBytes });

        for (var i = 0; i < 100; i++)
        {
            machine.ApplyOne(Set(path));
        }

        Assert.Equal(Revisions, machine.History.Head.Value - machine.History.Oldest.Value + 1);
    }
}
