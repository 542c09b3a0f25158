using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class DefragmenterTests
{
    private static readonly StateMachineOptions Options = new() { History = 200, WholeStateRevisions = 16 };

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 8)]
    [InlineData(3, 300)]
    public void Store_RandomWritesAndDeletes_EqualsOneThatIsNotDefragmented(int seed, int directories)
    {
        var (packed, plain) = (new StateMachine(Options), new StateMachine(Options with { MayDefragment = false }));
        var (random, oldViews) = (new Random(seed), new List<(StoreView View, string Content)>());
        for (var slot = 0; slot < 400; slot++)
        {
            // Alternating waves split and merge the leaves, and remove the directories in which a step stopped.
            var deletePercent = slot / 100 % 2 == 0 ? 10 : 85;
            var batch = Enumerable.Range(0, random.Next(1, 40))
                .Select(_ => DrawWrite(random, directories, deletePercent)).ToList();
            Assert.Equal(plain.Apply(batch), packed.Apply(batch));
            if (slot % 25 != 24)
            {
                continue;
            }

            oldViews.Add((packed.Current, plain.Current.Show()));
            var oldest = plain.History.Oldest;
            Assert.Equal(plain.Events(oldest.Value), packed.Events(oldest.Value));
            Assert.True(plain.History.TryGetView(oldest, out var expected));
            Assert.True(packed.History.TryGetView(oldest, out var actual));
            Assert.Equal(expected.Show(), actual.Show());
        }

        Assert.All(oldViews, old => Assert.Equal(old.Content, old.View.Show()));
        Assert.Equal(plain.CaptureAt(plain.Applied).Bytes(), packed.CaptureAt(packed.Applied).Bytes());
    }

    [Fact]
    public void Pass_WritesToOneFile_CopiesEverySmallFile()
    {
        var machine = new StateMachine(Options);
        var paths = Enumerable.Range(0, 1000).Select(number => $"/a/{number % 50}/{number % 3}/{number}").ToList();
        machine.Apply([.. paths.Select(path => Set(path)), Set("/large", new('x', StoredFile.MaxPackedBytes))]);
        var before = machine.Current;

        // A pass copies four entries for each revision, and this tree has about 1,200.
        for (var i = 0; i < 310; i++)
        {
            machine.Apply(Set("/busy"));
        }

        Assert.All(paths, path => Assert.False(machine.Current.IsUnchanged(path, before), path));
        Assert.True(machine.Current.IsUnchanged("/large", before));
    }

    [Fact]
    public void SmallStore_Writes_CopyNothingAndCostNoMemory()
    {
        var (machine, plain) = (new StateMachine(Options), new StateMachine(Options with { MayDefragment = false }));
        machine.Apply(Set("/quiet/file"));
        var before = machine.Current;

        machine.Apply([.. Enumerable.Repeat(Set("/busy"), 500)]);
        plain.Apply(Set("/quiet/file"), Set("/busy"));

        Assert.True(machine.Current.IsUnchanged("/quiet", before));
        Assert.Equal(plain.MemoryBytes, machine.MemoryBytes);
    }

    [Fact]
    public void Snapshot_OfALargeStore_IsLoadedIntoPages()
    {
        var machine = new StateMachine(Options with { MayDefragment = false });
        machine.Apply([.. Enumerable.Range(0, 500).Select(number => Set($"/d/{number:D3}", $"{number}"))]);

        var view = SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(machine.Applied), []), Options).View;

        Assert.Equal(machine.Current.Show(), view.Show());
        Assert.Same(FileTree.Find(view.Root, "/d/000", out _).Item, FileTree.Find(view.Root, "/d/001", out _).Item);
    }

    private static Command DrawWrite(Random random, int directories, int deletePercent)
    {
        var number = random.Next(900);
        var path = $"/d{number % directories}/f{number}";
        var length = random.Next(50) == 0 ? random.Next(990, 1030) : random.Next(20);
        return random.Next(100) < deletePercent ? Delete(path) : Set(path, new((char)('a' + random.Next(26)), length));
    }
}
