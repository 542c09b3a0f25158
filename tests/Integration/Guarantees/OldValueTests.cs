using System.Text;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Guarantees;

/// <summary>A node on a disk, whose first writes have been replaced and have left memory.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class OldValueTests : IAsyncLifetime
{
    private const int Files = 4;
    private const int Writes = 100;
    private const string Marker = "a-readable-value-";

    private readonly List<Revision> _revisions = [];
    private DoozerTestCluster _cluster = null!;
    private ValueCell _first = null!;

    private IDoozer Client => _cluster.Client;

    private ReplicaHost Host => _cluster.Node(0).Stores.GetHost("default");

    public async Task InitializeAsync()
    {
        _cluster = await TestCluster.StartAsync(nodes: 1, options =>
        {
            options.OnDisk = true;
            options.ConfigureNode = (_, node) => node.HistoryBytes = 12 << 20;
        });
        await WriteAsync(1);
        _first = NeededCells.OfFile(_cluster.Node(0).Store.Current, PathOf(0))!;
        await WriteAsync(Writes - 1);
        await Wait.UntilAsync(() => Host.OldValueMover.MovedThrough > _revisions[Writes / 3], "old values leave memory");
    }

    public Task DisposeAsync() => _cluster.DisposeAsync().AsTask();

    [Fact]
    public async Task History_ValuesHaveLeftMemory_GivesTheSameAnswers()
    {
        Assert.True(_first.IsEmpty);
        foreach (var client in new[] { Client, _cluster.DefaultStore.Connect().Client })
        {
            var file = await client.GetAsync(PathOf(1), DoozerRead.At(_revisions[5]));
            var state = await client.WalkAsync("/old/*", DoozerRead.At(_revisions[11])).ToListAsync();
            var changes = await client.WatchAsync("/old/*", _revisions[0]).Take(Writes).ToListAsync();

            Assert.Equal(ValueOf(5), file!.Text);
            Assert.Equal(Enumerable.Range(8, Files).Select(ValueOf), state.Select(each => each.Text));
            Assert.Equal(Enumerable.Range(0, Writes).Select(ValueOf), changes.Select(change => change.Text));
            Assert.Equal(
                Enumerable.Range(0, Writes - Files).Select(ValueOf), changes.Skip(Files).Select(change => change.Previous!.Text));
        }

        await Wait.UntilAsync(() => _first.IsEmpty, "a value that was read leaves memory again");
    }

    [Fact]
    public async Task Backup_OutlastsTheHistory_IsWholeAndThenFreesTheFiles()
    {
        var store = _cluster.Node(0).Store;
        var backup = store.EncodeBackup(store.Current, Glob.Everything, withVersions: true);
        var oldFiles = OpenFiles().Values;

        await WriteAsync(4 * Writes);

        var view = SnapshotCodec.Decode(await backup.ToListAsync()).View;
        Assert.NotEmpty(oldFiles);
        Assert.Equal(ValueOf(Writes - Files), view.GetEntry(PathOf(0))!.Text);
        await Wait.UntilAsync(() => !OpenFiles().Values.Intersect(oldFiles).Any(), "the old files are closed");
    }

    [Fact]
    public async Task Read_DiskHangs_FailsWhileCurrentReadsAndWritesContinue()
    {
        using var disk = new ManualResetEventSlim();
        var hung = Host.OldValueMover.RunAsync(() => disk.Wait(TestTimes.Hang), CancellationToken.None);
        var services = _cluster.GetService<ReplicaServices>(0) with { Options = new() { RequestTimeout = TimeSpan.Zero } };
        var history = _cluster.Node(0).Store.History;
        var waiting = Client.GetAsync(PathOf(0), DoozerRead.At(_revisions[0]));

        await WriteAsync(Writes / 2);
        Assert.Equal(ValueOf(_revisions.Count - 1), (await Client.GetAsync(PathOf(_revisions.Count - 1)))!.Text);
        var range = await HistoryRange.ReadAsync(
            Host.RequiredMachine, _revisions[0], history.Head, 1, _ => true, TimeProvider.System, default,
            new(Host.OldValueMover, services));

        Assert.Equal(Files, (await Client.StatAsync("/old", DoozerRead.At(_revisions[Files]))).Length);
        Assert.False(waiting.IsCompleted);
        Assert.Equal(DoozerErrorCode.Unavailable, range.StatusOf(Host.RequiredMachine, _revisions[0]).Error);
        Assert.Equal(_revisions[0], range.Next);
        disk.Set();
        await hung;
        Assert.Equal(ValueOf(0), (await waiting)!.Text);
    }

    [Fact]
    public async Task Node_ReadOfAnOldValueHangs_StillTakesABackupAndStops()
    {
        using var disk = new ManualResetEventSlim();
        var hung = Host.OldValueMover.RunAsync(() => disk.Wait(TestTimes.Hang), CancellationToken.None);
        var store = _cluster.Node(0).Store;

        Assert.NotEmpty(await store.EncodeBackup(store.Current, Glob.Everything, withVersions: true).ToListAsync());
        await _cluster.StopNodeAsync(0);

        Assert.False(hung.IsCompleted);
        disk.Set();
        await hung;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Read_FileIsDamaged_IsTooLateAndSnapshotsContinue(bool isWatch)
    {
        Assert.DoesNotContain(Marker, await Host.OldValueMover.RunAsync(DamageFirstRecords, CancellationToken.None));

        await Assert.ThrowsAsync<DoozerTooLateException>(() => isWatch
            ? Client.WatchAsync("/old/*", _revisions[0]).FirstAsync().AsTask()
            : Client.GetAsync(PathOf(0), DoozerRead.At(_revisions[0])));

        Assert.True(_cluster.Node(0).Store.Status.OldestRevision > _revisions[Files]);
        await WriteAsync(Files);
        await Wait.UntilAsync(() => Host.RequiredMachine.BaseSlot.Value >= Writes, "a snapshot of the newest state is saved");
        await _cluster.RestartNodeAsync(0);
        Assert.Equal(ValueOf(Writes), (await Client.GetAsync(PathOf(0)))!.Text);
    }

    [Fact]
    public async Task Budgets_SeveralStoresAndLittleRoom_TotalASixteenthOfIt()
    {
        const long RoomBytes = 64 << 20;
        var services = _cluster.GetService<ReplicaServices>(0) with { Options = new() { Stores = { "a", "b", "c" } } };
        await using var mover = new OldValueMover(Host, services);

        Assert.Equal(RoomBytes / 16, services.Options.Stores.Count * mover.BudgetAt(RoomBytes));
    }

    private static string PathOf(int write) => $"/old/{write % Files}";

    private static string ValueOf(int write) => $"{Marker}{write}".PadRight(64 << 10, '.');

    private async Task WriteAsync(int count)
    {
        for (var i = 0; i < count; i++)
        {
            _revisions.Add(await Client.SetAsync(PathOf(_revisions.Count), ValueOf(_revisions.Count), Revision.Clobber));
        }
    }

    /// <summary>Overwrites the start of each file, and returns what was there.</summary>
    private string DamageFirstRecords() => string.Concat(OpenFiles().Keys.Select(descriptor =>
    {
        using var file = File.OpenHandle(descriptor, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var start = new byte[100];
        Assert.Equal(start.Length, RandomAccess.Read(file, start, fileOffset: 0));
        RandomAccess.Write(file, new byte[start.Length], fileOffset: 0);
        return Encoding.Latin1.GetString(start);
    }));

    /// <summary>Returns the node's scratch files, which have no names, by the paths of their descriptors.</summary>
    private Dictionary<string, string> OpenFiles()
    {
        var prefix = Path.Combine(_cluster.GetService<ReplicaServices>(0).Identity.Directory!.Path, "old-values-");
        return new DirectoryInfo("/proc/self/fd").EnumerateFileSystemInfos()
            .Select(descriptor => (descriptor.FullName, Target: descriptor.LinkTarget ?? ""))
            .Where(descriptor => descriptor.Target.StartsWith(prefix, StringComparison.Ordinal))
            .ToDictionary();
    }
}
