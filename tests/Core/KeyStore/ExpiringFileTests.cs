using CsCheck;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class ExpiringFileTests
{
    private const long NowMs = 1_800_000_000_000;
    private const string FormatFile = "/ctl/node/A/format";
    private static readonly LeaseId Ttl = LeaseId.ExpiringAfter(TimeSpan.FromSeconds(30));
    private StateMachine _machine = NewMachine();

    public ExpiringFileTests() => _machine.Apply(Set(FormatFile, "6"), Set("/ctl/node/A/addr"));

    [Fact]
    public void Write_BeforeEveryMemberHasTheFormat_IsRejectedAsByAnOlderNode() =>
        Assert.Equal(DoozerErrorCode.LeaseEnded, Write("/a", Ttl, NowMs));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void File_AtItsDeadline_IsDeletedButNotBefore(bool restarts)
    {
        Upgrade();
        Write("/a", Ttl, NowMs);
        Write("/b", Ttl, NowMs + 1);
        if (restarts)
        {
            _machine = Reload(_machine, _machine.Applied);
        }

        Assert.False(_machine.Leases.Expiring.IsAnyDue(NowMs + 29_999));
        Apply(NowMs + 30_000, _machine.Leases.Expiring.PlanDeletions(NowMs + 30_000));

        Assert.Equal((false, true), (Exists("/a"), Exists("/b")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Deletion_FileWasWrittenAgainMeanwhile_ChangesNothing(bool hasTtl)
    {
        Upgrade();
        Write("/a", Ttl, NowMs);
        var deletions = _machine.Leases.Expiring.PlanDeletions(NowMs + 30_000);
        Write("/a", hasTtl ? Ttl : LeaseId.None, NowMs + 30_000);

        Apply(NowMs + 30_000, deletions);

        Assert.True(Exists("/a"));
        Assert.Equal(hasTtl ? 1 : 0, _machine.Leases.Expiring.PlanDeletions(long.MaxValue).Count);
    }

    [Fact]
    public void Deletion_ClockWasSetBackAfterItWasPlanned_IsRejected()
    {
        Upgrade();
        Write("/a", Ttl, NowMs);

        Apply(NowMs + 29_999, _machine.Leases.Expiring.PlanDeletions(NowMs + 30_000));

        Assert.True(Exists("/a"));
    }

    [Fact]
    public void Write_WithTheFilesOwnLease_KeepsItsDeadlineUntilThatHasPassed()
    {
        Upgrade();
        Write("/a", Ttl, NowMs);
        var deadline = _machine.Current.LeaseOf("/a");

        Assert.Equal(DoozerErrorCode.None, Write("/a", deadline, NowMs + 29_999));
        Assert.Equal(deadline, _machine.Current.LeaseOf("/a"));
        Assert.Equal(DoozerErrorCode.LeaseEnded, Write("/a", deadline, NowMs + 30_000));
    }

    [Fact]
    public void Lease_WithTheIdOfAnExpiry_CanNeitherBeGrantedNorRevoked()
    {
        Upgrade();
        Write("/a", Ttl, NowMs);

        Assert.Equal(DoozerErrorCode.BadLease, _machine.ApplyOne(Set(Ttl.Path, "5000 me")).Error);
        _machine.Apply(Delete(_machine.Current.LeaseOf("/a").Path));

        Assert.True(Exists("/a"));
    }

    [Fact]
    public void Lease_GrantedWithSuchAnIdBeforeTheFormat_StaysALease()
    {
        _machine.Apply(Set(Ttl.Path, "5000 me"));
        Upgrade();
        Write("/a", Ttl, NowMs);
        _machine = Reload(_machine, _machine.Applied);

        Assert.True(_machine.Leases.Expiring.IsEmpty);
        _machine.Apply(Delete(Ttl.Path));
        Assert.False(Exists("/a"));
    }

    [Fact]
    public void Deletions_OfManyFiles_AreLimitedToOneBatchAndTakeNoMemoryFromLocks()
    {
        Upgrade();
        var reserved = _machine.CoordinationBytes;
        for (var i = 0; i <= LeaseManager.FilesPerBatch; i++)
        {
            Write($"/seen/{i}", Ttl, NowMs);
        }

        Assert.Equal(LeaseManager.FilesPerBatch, _machine.Leases.Expiring.PlanDeletions(NowMs + 30_000).Count);
        Assert.Equal(reserved, _machine.CoordinationBytes);
    }

    [Fact]
    public void CreateSuccessor_BackupWithExpiringFiles_KeepsThoseWithTimeLeftUntilTheirDeadline()
    {
        Upgrade();
        Write("/overdue", Ttl, NowMs);
        Write("/left", Ttl, NowMs + 1);
        var backup = SnapshotCodec.Decode(Backup.Encode(_machine.Current, Glob.Everything)).View;

        var restored = Backup.CreateSuccessor(backup, (NowMs + 30_000) * 1000, [Set(FormatFile, "7"), Set("/ctl/node/A/addr")]);

        _machine = StateMachine.Restore(SnapshotCodec.Decode(SnapshotCodec.Encode(restored, [])), new());
        Assert.Equal((false, true), (Exists("/overdue"), Exists("/left")));
        Assert.False(_machine.Leases.Expiring.IsAnyDue(NowMs + 30_000));
        Apply(NowMs + 30_001, _machine.Leases.Expiring.PlanDeletions(NowMs + 30_001));
        Assert.False(Exists("/left"));
    }

    // Real IDs are random, so most of them look like a deadline far in the future.
    [Fact]
    public void Restore_FileHasAnyOrdinaryLease_DropsIt() =>
        Gen.Long[1, long.MaxValue].Seeded().Sample(id => Assert.False(Backup.Survives(new(id), NowMs)));

    private void Upgrade() => _machine.Apply(Set(FormatFile, "7"));

    private bool Exists(string path) => _machine.Current.GetEntry(path) is not null;

    private DoozerErrorCode Write(string path, LeaseId lease, long timeMs) =>
        Apply(timeMs, [new(null, new DoozerTransaction([], [new(WriteKind.Set, path, default, lease)], []))])[0].Error;

    private IReadOnlyList<CommandOutcome> Apply(long timeMs, IReadOnlyList<Command> commands) =>
        _machine.Apply(_machine.Applied.Next, BatchCodec.Encode([.. commands.Select(CommandCodec.Encode)], timeMs));
}
