using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests what yields, and what is still admitted, when the files' share of the memory is used up.</summary>
public sealed class CapacityAdmissionTests
{
    private const string Format = "/ctl/node/A/format";
    private static readonly LeaseId Lease = new(7);
    private static readonly DoozerWrite TakeLock = new(WriteKind.Append, "/lock/a", new byte[40], Lease);
    private readonly StateMachine _store = NewMachine();
    private readonly CapacityAdmission _admission = new();
    private long _shareBytes = 1 << 20;

    public CapacityAdmissionTests() => _store.Apply(
        Set(Format, "5"), Set("/ctl/node/A/addr"), Set(Lease.Path, "1000 me"),
        Set(ControlPaths.VersionedDirectories, "total=33554432\n/config days=30 bytes=4194304\n/flags days=30 bytes=4194304"));

    private CapacityShare Memory => new CapacityShare(_shareBytes).Add(_store, _store.MemoryBytes);

    [Fact]
    public void Check_VersionsFillTheShare_EvictsThemDownToTheFloorUntilFilesAreDeleted()
    {
        _store.Apply(Set(Format, "6"), Set("/flags/a"), Set("/flags/a"));
        Assert.Equal(1000, Fill(_ => Write("/config/a/x", 3000)));
        Assert.InRange(_store.Current.VersionBytes, 850_000, Memory.MaxDataBytes);

        Assert.True(TryWrite(Write("/large", 500_000)));
        Assert.InRange(Fill(i => Write($"/data/{i}", 1000)), 420, 470);
        Assert.InRange(_store.Current.VersionBytes, Memory.VersionFloorBytes - 4000, Memory.VersionFloorBytes + 2000);
        Assert.Equal(2, new StoreVersions(_store.Current).ChangesIn("/flags").Count());
        Assert.Null(_admission.PlanVersionLimit(_store.Current, Memory, CapacityShare.Unlimited));

        Assert.True(TryWrite(new DoozerWrite(WriteKind.Delete, "/large")));
        Assert.Equal(1000, Fill(_ => Write("/config/a/x", 3000)));
        Assert.InRange(_store.Current.VersionBytes, 350_000, 500_000);
    }

    [Fact]
    public void Check_ShareIsFullAndTheQueueIsEmpty_AdmitsTheMoveOfADelayedBatchUnlessItGrows()
    {
        var path = $"{DelayedBatches.DirectoryOf("/orleans-stream/shop/events", 0, DateTimeOffset.UnixEpoch)}/0000000000000001";
        Assert.True(TryWrite(Write(path, 1000)));
        _shareBytes = 1000;
        var move = DelayedBatches.PlanMoves([_store.Current.GetEntry(path)!], DateTimeOffset.UnixEpoch).Single();
        var larger = move with { Then = [move.Then[0], move.Then[1] with { Value = new byte[2000] }] };

        Assert.Equal(CapacityVerdict.Fits, _admission.Check(_store, new(Request(1), move), Memory, 0, out _));
        Assert.Equal(CapacityVerdict.Full, _admission.Check(_store, new(Request(1), larger), Memory, 0, out _));
    }

    [Fact]
    public void Check_OlderMember_RejectsInsteadOfEvicting()
    {
        Assert.InRange(Fill(_ => Write("/config/a/x", 3000)), 250, 350);
        Assert.Null(_store.Current.GetEntry(ControlPaths.VersionLimit));
    }

    [Fact]
    public void Check_VersionsOfAnotherStoreFillTheShare_WaitsForTheirEviction()
    {
        Fill(_ => Write("/config/a/x", 3000));
        _store.Apply(Set(Format, "6"));
        var command = Set("/a", new string('x', 10_000), request: Request(1));

        Assert.Equal(CapacityVerdict.Later, new CapacityAdmission().Check(NewMachine(), command, Memory, 0, out _));
        Tick();
        Assert.Equal(CapacityVerdict.Fits, new CapacityAdmission().Check(NewMachine(), command, Memory, 0, out _));
    }

    [Theory]
    [InlineData(1 << 20)]
    [InlineData(1 << 19)]
    public void Check_DataFillsOrExceedsTheShare_AdmitsCoordinationWithinItsReserves(long shareBytes)
    {
        Fill(i => Write($"/data/{i}", 10_000));
        Fill(i => Write($"/small/{i}", 0));
        _shareBytes = shareBytes;

        Assert.False(TryWrite(Write("/lock/a/persistent", 10)));
        Assert.False(TryWrite(TakeLock with { Path = "/data" }));
        Assert.False(TryWrite(TakeLock with { Value = new byte[5000] }));
        Assert.False(TryWrite(TakeLock, Write("/data/more", 10)));
        Assert.True(TryWrite(new DoozerWrite(WriteKind.Set, new LeaseId(8).Path, "1000 me"u8.ToArray())));
        Assert.True(TryWrite(Write("/job/a/claim", 40) with { Lease = Lease }, Write("/job/a/state", 200)));
        Assert.False(TryWrite(Write("/orleans/blue/silo/a", 5000)));
        Assert.True(TryWrite(Write("/orleans/blue/silo/a", 300), Write("/orleans/blue/version", 1)));
        Assert.InRange(Fill(_ => TakeLock), 10, 100);

        Assert.True(TryWrite(Write("/job/a/state", 2000), new(WriteKind.Delete, "/job/a/claim")));
        Assert.InRange(Fill(i => Write($"/ctl/access/{i}", 0)), 10, 300);
        Assert.True(TryWrite(new(WriteKind.Set, "/lock/b/1", LockQueueFiles.Released), new(WriteKind.Delete, "/lock/b/1")));
    }

    [Fact]
    public void Check_ManyDeadSilosInAFullStore_AdmitsLocksAndBoundsTheRows()
    {
        Fill(i => Write($"/data/{i}", 10_000));

        Assert.InRange(Fill(i => Write($"/orleans/blue/silo/{i}", 2000)), 400, 600);
        Assert.False(TryWrite(TakeLock, Write("/orleans/blue/silo/more", 2000)));
        Assert.InRange(Fill(_ => TakeLock), 10, 100);
    }

    [Fact]
    public void Check_FileIsMovedInAFullStore_FitsOnlyWithoutPendingGrowth()
    {
        Fill(i => Write($"/data/{i}", 10_000));
        var delete = new DoozerWrite(WriteKind.Delete, "/data/1");
        var move = new Command(Request(1), new DoozerTransaction([], [delete, Write("/data/x", 10_000)], []));

        Assert.Equal(CapacityVerdict.Fits, _admission.Check(_store, move, Memory, 0, out var growth));
        Assert.Equal(CapacityVerdict.Later, _admission.Check(_store, move, Memory, growth, out _));
        Assert.False(TryWrite(delete, delete, Write("/data/x", 20_000)));
        Assert.False(NetGrowth.EnlargesSize(_store.Current, move.Transaction));
        Assert.True(NetGrowth.EnlargesSize(_store.Current, new([], [delete, delete, Write("/data/x", 10_001)], [])));
        Assert.True(NetGrowth.EnlargesSize(_store.Current, new([], [delete], [Write("/data/1", 10_001)])));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Check_DiskShareIsExceeded_AdmitsCoordinationAndOnlyWithRoomForASnapshotDeletes(bool needsSpace)
    {
        Fill(i => Write($"/data/{i}", 10_000));
        var disk = new CapacityShare(1 << 19) { NeedsDiskSpace = needsSpace }.Add(_store, _store.SnapshotBytes);

        Assert.False(Fits(Write("/data/1", 10_001)));
        Assert.Equal(!needsSpace, Fits(Write("/data/1", 10_000)));
        Assert.Equal(!needsSpace, Fits(Write("/data/1", 10)));
        Assert.Equal(!needsSpace, Fits(Delete("/data/1")));
        Assert.Equal(!needsSpace, Fits(Delete("/lock/b/1"), Delete("/data/1")));
        Assert.True(Fits(TakeLock));
        Assert.True(Fits(new(WriteKind.Set, "/lock/b/1", LockQueueFiles.Released), Delete("/lock/b/1")));
        Assert.True(Fits(Delete(Lease.Path)));
        Assert.True(Fits(Delete("/ctl/access/shop")));
        Assert.True(Fits(Write("/ctl/cal/1", 0)));
        Assert.True(Fits(Write("/orleans/blue/silo/a", 300), Delete("/orleans/blue/alive/b")));

        bool Fits(params DoozerWrite[] writes) => CapacityVerdict.Fits == _admission.Check(
            _store, new(Request(1), new DoozerTransaction([], writes, [])), CapacityShare.Unlimited, disk, 0, out _);

        static DoozerWrite Delete(string path) => new(WriteKind.Delete, path);
    }

    [Fact]
    public void PlanVersionLimit_VersionsExceedTheDiskShare_EvictsThemOnlyWhileASnapshotFits()
    {
        _store.Apply(Set(Format, "6"));
        Fill(_ => Write("/config/a/x", 3000));
        Assert.InRange(Disk().FreeBytes, long.MinValue, -1);
        Assert.InRange(Disk().RequiredBytes, 0, 20_000);
        Assert.Null(_admission.PlanVersionLimit(_store.Current, Disk(), Disk() with { NeedsDiskSpace = true }));
        Assert.Null(_admission.PlanVersionLimit(_store.Current, CapacityShare.Unlimited, Disk() with { UsedBytes = 9 << 20 }));

        _store.Apply(Assert.IsType<Command>(_admission.PlanVersionLimit(_store.Current, CapacityShare.Unlimited, Disk())));

        Assert.InRange(Disk().FreeBytes, Disk().HeadroomBytes, 2 * Disk().HeadroomBytes);
        Assert.Null(_admission.PlanVersionLimit(_store.Current, CapacityShare.Unlimited, Disk()));

        CapacityShare Disk() => new CapacityShare(1 << 19).Add(_store, _store.SnapshotBytes);
    }

    private static DoozerWrite Write(string path, int bytes) => new(WriteKind.Set, path, new byte[bytes]);

    /// <summary>Returns how many of 1,000 writes are admitted before the first rejection.</summary>
    private int Fill(Func<int, DoozerWrite> write) => Enumerable.Range(0, 1000).TakeWhile(i => TryWrite(write(i))).Count();

    private bool TryWrite(params DoozerWrite[] writes)
    {
        var command = new Command(Request(1), new DoozerTransaction([], writes, []));
        var verdict = _admission.Check(_store, command, Memory, 0, out _);
        Tick();
        if (verdict == CapacityVerdict.Full)
        {
            return false;
        }

        if (verdict == CapacityVerdict.Later)
        {
            Assert.Equal(CapacityVerdict.Fits, _admission.Check(_store, command, Memory, 0, out _));
        }

        _store.Apply(command with { Request = null });
        return true;
    }

    private void Tick()
    {
        if (_admission.PlanVersionLimit(_store.Current, Memory, CapacityShare.Unlimited) is { } limit)
        {
            _store.Apply(limit);
        }
    }
}
