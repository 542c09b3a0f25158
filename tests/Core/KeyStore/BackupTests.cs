using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class BackupTests
{
    private const long Microseconds = 1_797_000_000_000_000;
    private const long Second = 1_000_000;
    private const long Day = 86_400 * Second;

    /// <summary>The base revision of a cluster that is bootstrapped at that time.</summary>
    private const long First = Microseconds + (100 * Day);
    private static readonly LeaseId Lease = new(7);
    private static readonly IReadOnlyList<Command> Genesis = ControlFiles.Genesis("new", NodeId.Parse("NEW"), "10.0.0.9:8046", "host", "1.0");

    [Fact]
    public void CreateSuccessor_Backup_HasUserFilesAboveEveryOldRevisionAndNoOldClusterState()
    {
        var old = Filled();

        var restored = Backup.CreateSuccessor(Copy(old.Current), Microseconds, Genesis);

        Assert.Equal(
            [
                $"/a/b=changed@{First + 3}", $"/a/c=@{First + 1}", $"/b=2@{First + 2}",
                $"/ctl/cal/0=NEW@{First + 8}", $"/ctl/name=new@{First + 4}", $"/ctl/node/NEW/addr=10.0.0.9:8046@{First + 5}",
                $"/ctl/node/NEW/hostname=host@{First + 6}", $"/ctl/node/NEW/version=1.0@{First + 7}",
                $"/ctl/ns/new/NEW=10.0.0.9:8046@{First + 9}",
            ],
            restored.View.Walk(Glob.Everything).Select(file => file.Show()));
        Assert.Equal(First + 9, restored.Revision.Value);
    }

    [Theory]
    [InlineData(false, Microseconds)]
    [InlineData(true, Microseconds)]
    [InlineData(false, 0)]
    [InlineData(true, 0)]
    public void CreateSuccessor_RequestOfTheOldClusterIsRetried_IsNotAppliedAgain(bool isBackup, long microseconds)
    {
        var old = Filled();
        var append = Append(Request(1, since: old.Applied.Value));
        old.Apply(append);
        var machine = Start(Backup.CreateSuccessor(isBackup ? Copy(old.Current) : old.Current, microseconds, Genesis));
        var position = machine.Applied.Value;

        Assert.Equal(DoozerErrorCode.OutcomeUnknown, machine.ApplyOne(append).Error);
        Assert.Single(machine.Current.Walk(Glob.Parse("/orders/*")));
        Assert.Equal(DoozerErrorCode.None, machine.ApplyOne(Append(Request(2, since: position))).Error);
    }

    [Fact]
    public void CreateSuccessor_BackupOfARestoredCluster_StartsAboveThatClustersSlots()
    {
        var first = Backup.CreateSuccessor(Copy(Filled().Current), Microseconds, Genesis);

        var second = Backup.CreateSuccessor(Copy(first.View), Microseconds + Second, Genesis);

        Assert.Equal(4_000, second.Slot - first.Slot);
    }

    [Fact]
    public void CreateSuccessor_RestoreSoonAfterARecovery_DoesNotApplyARetryAgain()
    {
        var restored = Backup.CreateSuccessor(Copy(Filled().Current), Microseconds, Genesis);
        var recovered = Start(Backup.CreateSuccessor(restored.View, Microseconds + Second, Genesis));
        var append = Append(Request(1, since: recovered.Applied.Value));
        Assert.Equal(DoozerErrorCode.None, recovered.ApplyOne(append).Error);

        var machine = Start(Backup.CreateSuccessor(Copy(recovered.Current), Microseconds + (2 * Second), Genesis));

        Assert.Equal(DoozerErrorCode.OutcomeUnknown, machine.ApplyOne(append).Error);
        Assert.Single(machine.Current.Walk(Glob.Parse("/orders/*")));
    }

    [Fact]
    public void CreateSuccessor_ClockIsCenturiesAhead_LeavesRoomForTheLog() =>
        Assert.Equal(
            MessageValidator.MaxSlot / 2,
            Backup.CreateSuccessor(Copy(Filled().Current), Microseconds + (100_000 * Day), Genesis).Slot.Value);

    /// <summary>
    /// Fencing tokens and expected revisions must never repeat, although a restore knows nothing of the clusters created since
    /// its backup.
    /// </summary>
    /// <param name="daysAhead">How far older versions have advanced the store beyond the clock.</param>
    [Theory]
    [InlineData(0)]
    [InlineData(90)]
    public void CreateSuccessor_OldBackupAfterSeveralRecoveries_IsAboveAllOfThem(int daysAhead)
    {
        var backup = Copy(Filled().Current);
        var store = Backup.CreateSuccessor(backup, Microseconds - (100 * Day) + (daysAhead * Day), Genesis);

        for (var recovery = 1; recovery <= 3; recovery++)
        {
            var next = Backup.CreateSuccessor(store.View, Microseconds + (recovery * Second), Genesis);
            Assert.True(Oldest(next) > store.Revision.Value);
            store = next;
        }

        Assert.True(Oldest(Backup.CreateSuccessor(backup, Microseconds + (4 * Second), Genesis)) > store.Revision.Value);
    }

    [Fact]
    public void CreateSuccessor_ClockIsWrong_IsStillFarAboveTheBackup()
    {
        var first = Backup.CreateSuccessor(Copy(Filled().Current), Microseconds, Genesis);

        var second = Backup.CreateSuccessor(Copy(first.View), microseconds: 0, Genesis);

        Assert.True(Oldest(second) > first.Revision.Value + 999_999_999_999);
    }

    [Fact]
    public void Successor_Store_AcceptsWritesAndSurvivesASnapshot()
    {
        var state = Backup.CreateSuccessor(Copy(Filled().Current), Microseconds, Genesis);
        var machine = Start(state);
        Assert.Equal((machine.Current.FileCount, machine.Current.SizeBytes), SnapshotCodec.ReadSize(SnapshotCodec.Encode(state, [])));

        // The revision that a client read before the restore no longer matches.
        Assert.Equal(DoozerErrorCode.RevisionMismatch, machine.ApplyOne(Set("/b", "late", expected: 8)).Error);
        Assert.Equal(First + 10, machine.ApplyOne(Set("/b", "new")).Revision.Value);
        Assert.Equal("new", machine.Current.Get("/b").Value.Text());
    }

    /// <summary>Identical chunks let a client resume on another node when its node fails.</summary>
    [Fact]
    public void Encode_SameRevisionOnANodeThatJoinedLater_GivesTheSameChunks()
    {
        var old = Filled();
        var joined = Reload(old, old.Applied);
        var revision = old.Current.Revision;
        old.ApplyOne(Set("/b", "later"));
        Assert.True(old.History.TryGetView(revision, out var past));

        Assert.Equal(Backup.Encode(joined.Current, Glob.Everything), Backup.Encode(past, Glob.Everything));
    }

    [Fact]
    public void Encode_Glob_HasItsFilesOnlyWithTheirLeases()
    {
        var copy = SnapshotCodec.Decode(Backup.Encode(Filled().Current, Glob.Parse("/*/**")));

        Assert.Equal(["/a/b", "/a/c", "/ctl/lease/0000000000000007", "/ctl/name", "/lock/x"], copy.View.Walk(Glob.Everything).Select(file => file.Path));
        Assert.Equal((Lease, LeaseId.None), (copy.View.LeaseOf("/lock/x"), copy.View.LeaseOf("/a/b")));
    }

    private static Command Append(Grains.RequestId id) =>
        new(id, new DoozerTransaction([], [new(WriteKind.Append, "/orders")], []));

    private static StateMachine Start(CapturedState state) =>
        StateMachine.Restore(SnapshotCodec.Decode(SnapshotCodec.Encode(state, [])), new());

    private static long Oldest(CapturedState state) => state.View.Walk(Glob.Everything).Min(file => file.Revision.Value);

    private static StoreView Copy(StoreView view) => SnapshotCodec.Decode(Backup.Encode(view, Glob.Everything)).View;

    private static StateMachine Filled()
    {
        var machine = NewMachine();
        machine.Apply(Set("/ctl/name", "old"), Set("/a/b", "1"), Set("/a/c", ""), Set(Lease.Path, "1000 me"));
        machine.Apply(new Command(null, new DoozerTransaction([], [new(WriteKind.Set, "/lock/x", default, Lease)], [])));
        machine.Apply(Set("/gone"), Delete("/gone"), Set("/b", "2"), Set("/a/b", "changed"));
        return machine;
    }
}
