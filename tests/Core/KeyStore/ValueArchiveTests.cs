using CsCheck;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class ValueArchiveTests
{
    private const int Budget = 400_000;

    private readonly List<MemoryFile> _files = [];
    private readonly List<Revision> _lost = [];
    private readonly StateMachine _machine = NewMachine(history: 10, wholeStates: 4);
    private readonly ValueArchive _archive;

    public ValueArchiveTests() => _archive = new(() => MemoryFile.AddTo(_files), _lost.Add);

    [Fact]
    public void History_GeneratedWritesAndPasses_EqualsOneThatStaysInMemory() => Gen.Int.Seeded().Sample(
        seed =>
        {
            var random = new Random(seed);
            var options = new StateMachineOptions { History = random.Next(5, 60), WholeStateRevisions = random.Next(1, 9) };
            var plain = new StateMachine(options with { MayDefragment = false });
            var machine = new StateMachine(options);
            var files = new List<MemoryFile>();
            var archive = new ValueArchive(() => MemoryFile.AddTo(files), _ => Assert.Fail("no read has failed"));
            for (var slot = 0; slot < 60; slot++)
            {
                var batch = Enumerable.Range(0, random.Next(1, 6)).Select(_ => DrawWrite(random)).ToList();
                var reads = files.Sum(file => file.Reads);
                Assert.Equal(plain.Apply(batch), machine.Apply(batch));
                Assert.Equal(plain.Current.Show(), machine.Current.Show());
                Assert.Equal(reads, files.Sum(file => file.Reads));

                machine.ReleaseOldStates();
                archive.Release(machine.OldestState);
                archive.Move(machine.History, machine.LogBytes - random.Next(3000), random.Next(5_000, 100_000));
                archive.Gather(machine.History);

                // A reader releases the values that it has loaded some seconds later.
                var loaded = NeededCells.OfChanges(machine.History, machine.History.Oldest, revisions: 2, _ => true).ToList();
                Assert.All(loaded, cell => Assert.True(cell.TryFill()));
                if (random.Next(30) == 0)
                {
                    archive.MoveBack();
                }

                loaded.ForEach(cell => cell.Empty());
                AssertSamePast(plain, machine, archive, files, random);
            }
        },
        iter: 30);

    [Fact]
    public void Move_ValuesWereReplaced_EmptiesOnlyTheirCells()
    {
        var first = Write("/a");
        var second = Write("/a");
        var deleted = Write("/b");
        _machine.Apply(Delete("/b"));
        var logBytes = _machine.LogBytes;
        var current = Write("/a");

        _archive.Move(_machine.History, logBytes, Budget);

        Assert.Equal([true, false, true, false], new[] { first, second, deleted, current }.Select(cell => cell.IsEmpty));
    }

    [Theory]
    [InlineData(0, 0)]
    [InlineData(2, 2)]
    [InlineData(5, 4)]
    [InlineData(7, 7)]
    public void Move_LargeValuesExceedTheBudget_MovesTheOldestInSmallAppends(int budgetValues, int moved)
    {
        var cells = Enumerable.Range(0, 8).Select(_ => Write("/a", 20_000)).ToList();
        _machine.Apply(Set("/small"));

        _archive.Move(_machine.History, _machine.LogBytes, budgetValues * cells[0].Length);

        Assert.Equal(Enumerable.Range(0, 8).Select(index => index < moved), cells.Select(cell => cell.IsEmpty));
        Assert.Equal(moved * cells[0].Length, _archive.Bytes);
        Assert.Equal(moved switch { 0 => 0, 7 => 9, _ => moved + 1 }, _archive.MovedThrough.Value);
    }

    [Fact]
    public void Move_BudgetEndsBeforeALargeValue_KeepsTheLaterSmallOnesToo()
    {
        ValueCell[] cells = [Write("/a", 40_000), Write("/a"), Write("/a")];

        _archive.Move(_machine.History, _machine.LogBytes, budgetBytes: 30_000);

        Assert.DoesNotContain(cells, cell => cell.IsEmpty);
        Assert.Equal(default, _archive.MovedThrough);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Move_AfterTheValuesReturnedOrTheStateWasReplaced_StartsAtTheOldestRevision(bool movesBack)
    {
        _machine.Apply(Set("/small"));
        _archive.Move(_machine.History, _machine.LogBytes, Budget);
        Assert.Equal(_machine.Current.Revision, _archive.MovedThrough);

        (movesBack ? _archive.MoveBack : (Action)_archive.Reset)();

        Assert.Equal(default, _archive.MovedThrough);
    }

    [Fact]
    public void NeededCells_OfAStateOrOfChanges_AreExactlyTheirs()
    {
        ValueCell[] cells = [Write("/a"), Write("/b"), Write("/a"), Write("/a"), Write("/b")];

        Assert.Equal(cells[..2], NeededCells.OfState(_machine.History, new(2), new(5), "/"));
        Assert.Equal([cells[1], cells[2], cells[0]], NeededCells.OfChanges(_machine.History, new(2), revisions: 2, _ => true));
    }

    [Theory]
    [InlineData("", false)]
    [InlineData(EncryptedValue.Prefix, true)]
    public void Cell_IsEmpty_StillKnowsItsLengthAndWhetherItIsEncrypted(string prefix, bool isEncrypted)
    {
        _machine.Apply(Set("/a", prefix.PadRight(1000, 'x')));
        var cell = NeededCells.OfFile(_machine.Current, "/a")!;
        var length = cell.Content.Length;
        Write("/a");

        _archive.Move(_machine.History, _machine.LogBytes, Budget);

        Assert.Equal((true, length, isEncrypted), (cell.IsEmpty, cell.Length, cell.IsEncrypted));
    }

    [Fact]
    public void MoveBack_FileIsUnreadable_ReadsAndReportsItOnce()
    {
        var cells = Enumerable.Range(0, 5).Select(_ => Write("/a")).ToList();
        _archive.Move(_machine.History, _machine.LogBytes, Budget);
        var file = Assert.Single(_files);
        file.IsFailing = true;

        _archive.MoveBack();

        Assert.Equal([cells[^1].Revision], _lost);
        Assert.False(cells[2].TryFill());
        Assert.Equal(1, file.Reads);
    }

    [Fact]
    public void Files_WritesContinue_StopGrowingWithTheHistory()
    {
        var sizes = new List<long>();
        for (var i = 0; i < 2000; i++)
        {
            Write("/a");
            _machine.ReleaseOldStates();
            _archive.Release(_machine.OldestState);
            _archive.Move(_machine.History, _machine.LogBytes, Budget);
            sizes.Add(_files.Where(file => !file.IsClosed).Sum(file => file.Length));
        }

        Assert.InRange(sizes.Max(), 10_000, Budget / 8);
        Assert.Equal(_machine.Current.Revision, _archive.MovedThrough);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Move_DiskOrBudgetIsFull_KeepsTheValuesForALaterPass(bool isDisk)
    {
        Write("/a");
        var kept = Write("/a");
        _archive.Move(_machine.History, _machine.LogBytes, Budget);
        Write("/a");
        _files[0].IsFailing = isDisk;

        var error = Record.Exception(() => _archive.Move(_machine.History, _machine.LogBytes, isDisk ? Budget : 1500));

        Assert.Equal(isDisk, error is IOException);
        Assert.False(kept.IsEmpty);
        _files[0].IsFailing = false;
        _archive.Move(_machine.History, _machine.LogBytes, Budget);
        Assert.True(kept.IsEmpty);
    }

    [Fact]
    public void Read_FileFails_IsAnErrorAndTheShortenedHistoryNeedsNoFile()
    {
        for (var i = 0; i < 30; i++)
        {
            Write($"/{i % 3}");
            _archive.Move(_machine.History, _machine.LogBytes, Budget);
        }

        Write("/0");
        _files.ForEach(file => file.IsFailing = true);

        Assert.Throws<DoozerTooLateException>(() => _machine.Events(30));
        _machine.ForgetHistory(Assert.Single(_lost));

        Assert.Equal(new(31), _machine.History.Oldest);
        Assert.Single(_machine.Events(31));
        Assert.Equal(_machine.Current.Show(), Reload(_machine, _machine.SnapshotCandidate).Current.Show());
    }

    [Fact]
    public void Release_StateMachineWasReplaced_ClosesItsFiles()
    {
        var cell = Write("/a");
        Write("/a");
        _archive.Move(_machine.History, _machine.LogBytes, Budget);

        _archive.Reset();
        _archive.Release(default);

        Assert.True(Assert.Single(_files).IsClosed);
        Assert.False(cell.TryFill());
        Assert.Empty(_lost);
    }

    private static Command DrawWrite(Random random)
    {
        var path = $"/d{random.Next(3)}/f{random.Next(6)}";
        int[] lengths = [5, ValueCell.MinValueBytes - 1, ValueCell.MinValueBytes, 900, 1500];
        var value = new string((char)('a' + random.Next(26)), lengths[random.Next(lengths.Length)]);
        var command = random.Next(5) == 0 ? Delete(path) : Set(path, value);
        if (random.Next(4) > 0)
        {
            return command;
        }

        return new(null, new([], [.. command.Transaction.Then, .. Set("/d0/other", value).Transaction.Then], []));
    }

    private static void AssertSamePast(
        StateMachine plain, StateMachine machine, ValueArchive archive, List<MemoryFile> files, Random random)
    {
        var oldest = plain.History.Oldest;
        var revision = new Revision(random.NextInt64(oldest.Value, plain.History.Head.Value + 1));
        Assert.Equal(plain.Events(oldest.Value), machine.Events(oldest.Value));
        Assert.Equal(plain.CaptureAt(machine.SnapshotCandidate).Bytes(), machine.CaptureAt(machine.SnapshotCandidate).Bytes());
        if (!plain.History.TryGetView(revision, out var expected))
        {
            return;
        }

        // A request fills the cells that it needs, and then reads without the disk.
        Assert.True(machine.History.TryGetView(revision, out var actual));
        var needed = NeededCells.OfState(machine.History, revision, archive.MovedThrough, "/d1")
            .Concat(NeededCells.OfChanges(machine.History, revision, revisions: 3, _ => true)).ToList();
        Assert.All(needed, cell => Assert.True(cell.TryFill()));
        var reads = files.Sum(file => file.Reads);
        var glob = Glob.Parse("/d1/*");
        Assert.Equal(expected.Walk(glob).Select(Commands.Show), actual.Walk(glob).Select(Commands.Show));
        Assert.Equal(
            TransactionSplits.Find(plain.History, ["/d1"], revision), TransactionSplits.Find(machine.History, ["/d1"], revision));
        Assert.Empty(DeletedSecrets.Find(machine.History, machine.Current, ["/d1"], revision));
        Assert.Equal(plain.Events(revision.Value).Take(3), machine.History.Read(revision, 3).Events.Select(Commands.Show));
        Assert.Equal(reads, files.Sum(file => file.Reads));
        needed.ForEach(cell => cell.Empty());
        Assert.Equal(expected.Show(), actual.Show());
    }

    private ValueCell Write(string path, int length = 1000)
    {
        _machine.Apply(Set(path, $"{_machine.Applied}".PadRight(length)));
        return NeededCells.OfFile(_machine.Current, path)!;
    }

    private sealed class MemoryFile : IValueFile
    {
        private readonly List<byte[]> _records = [];

        public long Length { get; private set; }

        public int Reads { get; private set; }

        public bool IsFailing { get; set; }

        public bool IsClosed { get; private set; }

        public static MemoryFile AddTo(List<MemoryFile> files)
        {
            files.Add(new());
            return files[^1];
        }

        public int[] Append(IReadOnlyList<byte[]> records)
        {
            if (IsFailing)
            {
                throw new IOException("the disk is full");
            }

            _records.AddRange(records);
            Length += records.Sum(record => record.Length);
            return [.. Enumerable.Range(_records.Count - records.Count, records.Count)];
        }

        public byte[]? TryRead(int position, int length)
        {
            Reads++;
            return IsFailing || IsClosed ? null : _records[position];
        }

        public void Dispose() => IsClosed = true;
    }
}
