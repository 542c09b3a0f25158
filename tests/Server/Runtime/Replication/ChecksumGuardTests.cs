using System.Runtime.InteropServices;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests.Replication;

/// <summary>A running store in whose memory a value changes from "a" to "b".</summary>
public sealed class ChecksumGuardTests : IAsyncLifetime
{
    private static readonly NodeId Self = NodeId.Parse("SELF");

    private readonly InlineJournal _journal = new(new(new()), Self, NodeId.Parse("OTHER"));
    private readonly OpenStore _store;

    public ChecksumGuardTests()
    {
        var command = CommandCodec.Encode(new(null, WriteKind.Set, "/file", "a"u8.ToArray(), Revision.Clobber));
        var entry = new AcceptedEntry(new(1), new(1, Self), BatchCodec.Encode([command]));
        _journal.Append("default", [new PromiseWrite(entry.Ballot), new AcceptWrite(entry), new DecidedWrite(entry.Slot)], null);
        _store = LoneNode.Load("default", LoneNode.CreateServices(Self, _journal, new StillClock()), new());
    }

    public Task InitializeAsync() => new ReplicaActivation(_store.Host).Opened;

    public Task DisposeAsync() => _store.DisposeAsync().AsTask().WaitAsync(TestTimes.Hang);

    [Fact]
    public void Snapshot_ValueChanged_IsNotSavedAndTheReplicaReloads()
    {
        var damaged = Damage();

        _store.Host.RequiredRunner.Snapshots.BeginSave(_store.Host.RequiredMachine.CaptureAt(new(1)), []);

        AwaitReload(damaged);
        Assert.Equal(Slot.Zero, _journal.LoadSnapshot("default")!.Value.Slot);
        Assert.Equal("a", BackUp(_store.Node.Current));
        Assert.Contains("did not save", Assert.Single(StatusReports.Of(_store.Node.Status).Notice), StringComparison.Ordinal);
    }

    [Fact]
    public void Backup_ViewFromBeforeTheReload_FailsAgain()
    {
        var damaged = DamageAndReload();

        Assert.Throws<DoozerUnavailableException>(() => BackUp(damaged));

        Assert.True(_store.Node.Status is { ChecksumMismatches: 1, HasAdoptedChecksum: false });
    }

    [Fact]
    public void Backup_ReloadedStateIsWrongToo_AdoptsTheSumAndReportsItOnce()
    {
        var intact = StatusReports.Of(_store.Node.Status).Checksums[1];
        DamageAndReload();
        var fresh = Damage();

        _store.Host.Checksum.OnLoaded(_store.Host.Machine);

        Assert.Equal("b", BackUp(fresh));
        Assert.Equal("b", BackUp(_store.Node.Current));

        Assert.True(_store.Node.Status is { ChecksumMismatches: 2, HasAdoptedChecksum: true });
        Assert.NotEqual(intact, StatusReports.Of(_store.Node.Status).Checksums[1]);
    }

    [Fact]
    public void Backup_JournalIsDamaged_SavesTheOnlyCopyUntilTheJournalRecovers()
    {
        _journal.Suspension = "damaged";

        Assert.Equal("b", BackUp(Damage()));

        Assert.True(_store.Node.Status.HasAdoptedChecksum);
        _journal.Suspension = null;
        DamageAndReload();
        Assert.Equal("a", BackUp(_store.Node.Current));
    }

    [Fact]
    public void Backup_NewDamageRightAfterTheReload_ReloadsAgain()
    {
        DamageAndReload();

        DamageAndReload();

        Assert.Equal("a", BackUp(_store.Node.Current));
    }

    [Fact]
    public void Backup_NewDamageAfterAFailedReload_ReloadsAgain()
    {
        DamageAndReload();
        var fresh = Damage('c');
        _store.Host.Checksum.OnLoaded(_store.Host.Machine);
        Assert.Equal("c", BackUp(fresh));

        DamageAndReload();

        Assert.Equal("a", BackUp(_store.Node.Current));
    }

    [Fact]
    public void Backup_DiskIsFull_KeepsFailing()
    {
        _journal.IsFull = true;
        var damaged = Damage();

        Assert.Throws<DoozerUnavailableException>(() => BackUp(damaged));
        Assert.Throws<DoozerUnavailableException>(() => BackUp(damaged));
    }

    private StoreView Damage(char value = 'b')
    {
        var view = _store.Node.Current;
        MemoryMarshal.AsMemory(view.Get("/file").Value).Span[0] = (byte)value;
        return view;
    }

    private StoreView DamageAndReload()
    {
        var damaged = Damage();
        Assert.Throws<DoozerUnavailableException>(() => BackUp(damaged));
        AwaitReload(damaged);
        return damaged;
    }

    private void AwaitReload(StoreView old) => Assert.True(
        SpinWait.SpinUntil(() => _store.Host.Machine?.Owns(old) == false && _store.Host.Runner is not null, TestTimes.Hang));

    private string BackUp(StoreView view) =>
        SnapshotCodec.Decode(_store.Node.EncodeBackup(view, Glob.Everything, withVersions: true).ToBlockingEnumerable())
            .View.GetEntry("/file")!.Text;
}
