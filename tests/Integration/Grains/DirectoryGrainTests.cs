using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the lifetime of directory grains, their reads and their access control.</summary>
[Trait(Tier.Name, Tier.Ci)]
public abstract class DirectoryGrainTests(SharedCluster shared)
{
    private readonly string _directory = SharedCluster.NewDirectory();

    private DoozerTestCluster Cluster => shared.Cluster;

    private IManagementGrain Management => Cluster.GetService<IGrainFactory>(0).GetGrain<IManagementGrain>(0);

    [Fact]
    public async Task Reads_ByAnExternalClient_SeeTheDirectory()
    {
        await shared.Client.CreateAsync(_directory + "/a", Bytes.Of("1"));
        var revision = await shared.Client.CreateAsync(_directory + "/sub/b", Bytes.Of("2"));
        var directory = await Cluster.ClusterClient.GetDirectoryAsync(_directory);

        var list = await directory.List();

        Assert.Equal(["a", "sub"], list.Names);
        Assert.True(list.Status.Revision >= revision);
        Assert.Equal(["sub"], (await directory.List(after: "a")).Names);
        Assert.Equal("2", (await directory.Get("sub/b")).Entry!.Text);
        Assert.Null((await directory.Get("sub/b", DoozerRead.At(new(revision.Value - 1)))).Entry);
        Assert.Equal(["1", "2"], (await directory.Walk()).Entries.Select(entry => entry.Text));
        Assert.Equal(DoozerErrorCode.BadPath, (await directory.Get("no name")).Status.Error);
        Assert.Contains(_directory[1..], (await (await Cluster.ClusterClient.GetDirectoryAsync("/")).List()).Names);
        await Assert.ThrowsAsync<DoozerBadPathException>(() => Cluster.ClusterClient.GetDirectoryAsync("/a/*"));
    }

    [Fact]
    public async Task Apply_ByAnExternalClient_IsRefused()
    {
        var key = DirectoryGrainKeys.Create("default", Cluster.Node(0).Id.Value, _directory);
        var grain = Cluster.ClusterClient.GetGrain<IDirectoryLogGrain>(key);

        var error = await Assert.ThrowsAsync<DoozerException>(() => grain.Apply(new(new(1), new(long.MaxValue - 1), [])));

        Assert.Equal(DoozerErrorCode.AccessDenied, error.Code);
    }

    [Fact]
    public async Task Grains_OfWatchedDirectories_LiveOnTheirNodeUntilTheWatchEnds()
    {
        var (node, stream) = (Cluster.Node(1), Guid.NewGuid());
        var store = Cluster.GetService<OpenStores>(1).GetStore("default");
        var next = (await shared.Client.CreateAsync(_directory + "/unwatched/x", default)).Next;
        Assert.Empty(await FindGrainsAsync());

        store.Watches.Streams.Change(new(stream, 1, [new(_directory + "/*", next), new(_directory + "/a/b/x", next)], []));
        await shared.Client.CreateAsync(_directory + "/a/b/x", default);
        Assert.Single((await store.Watches.Streams.FollowAsync(new(stream, TestTimes.Hang, 10), default)).Events);
        SweepTwice(store);

        await ExpectAsync(_directory, _directory + "/a/b");
        Assert.All(await FindGrainsAsync(), grain => Assert.Equal(node.Silo.SiloAddress, grain.SiloAddress));
        store.Watches.Streams.Change(new(stream, 2, [], [_directory + "/*"]));
        await ExpectAsync(_directory + "/a/b");
        store.Watches.Streams.Remove(stream);
        await ExpectAsync();

        async Task ExpectAsync(params string[] paths)
        {
            using var timeout = new CancellationTokenSource(TestTimes.Hang);
            var keys = paths.Select(path => DirectoryGrainKeys.Create("default", node.Id.Value, path)).ToHashSet();
            while (!keys.SetEquals((await FindGrainsAsync()).Select(grain => grain.GrainId.Key.ToString()!)))
            {
                timeout.Token.ThrowIfCancellationRequested();
                SweepTwice(store);
            }
        }
    }

    [Fact]
    public async Task Watches_WhileTheirGrainsAreDeactivatedUnderLoad_LoseNoEvent()
    {
        const int Deactivations = 30;
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var start = (await shared.Client.RevisionAsync()).Next;
        string[] globs = [_directory + "/**", _directory + "/a/**", _directory + "/a/b/*"];
        var watches = Array.ConvertAll(globs, glob => CollectUntilEndAsync(glob, start, timeout.Token));
        var written = new List<(string Path, Revision Revision)>();

        for (var deactivations = 0; deactivations < Deactivations;)
        {
            var writes = Enumerable.Range(0, 12).Select(async number =>
            {
                var path = $"{_directory}{(number % 3) switch { 0 => "", 1 => "/a", _ => "/a/b" }}/{number}";
                return (path, await shared.Client.SetAsync(path, default, Revision.Clobber, timeout.Token));
            }).ToArray();
            var grains = await FindGrainsAsync();
            await Task.WhenAll(grains.Select(grain => Management.DeactivateGrain(grain.GrainId, timeout.Token)));
            deactivations += grains.Length;
            written.AddRange(await Task.WhenAll(writes));
        }

        await shared.Client.CreateAsync(_directory + "/a/b/end", default);
        foreach (var (glob, watch) in globs.Select(Glob.Parse).Zip(watches))
        {
            Assert.Equal(written.Where(write => glob.IsMatch(write.Path)).Select(write => write.Revision).Order(), await watch);
        }
    }

    /// <summary>Stands in for two intervals of <see cref="DirectoryTree.SweepInterval"/>.</summary>
    private static void SweepTwice(OpenStore store)
    {
        store.Watches.Directories.Sweep();
        store.Watches.Directories.Sweep();
    }

    private async Task<List<Revision>> CollectUntilEndAsync(string glob, Revision from, CancellationToken cancellationToken) =>
        await shared.Client.WatchAsync(glob, from, cancellationToken)
            .TakeWhile(change => !change.Path.EndsWith("/end", StringComparison.Ordinal))
            .Select(change => change.Revision).ToListAsync(cancellationToken);

    private async Task<DetailedGrainStatistic[]> FindGrainsAsync() => Array.FindAll(
        await Management.GetDetailedGrainStatistics(),
        grain => grain.GrainType.Contains(nameof(DirectoryGrain), StringComparison.Ordinal)
            && (grain.GrainId.Key + "/").Contains(_directory + "/", StringComparison.Ordinal));
}

public sealed class DirectoryGrainTestsOverOrleans(OverOrleans shared) : DirectoryGrainTests(shared), IClassFixture<OverOrleans>;

public sealed class DirectoryGrainTestsOverTcp(OverTcp shared) : DirectoryGrainTests(shared), IClassFixture<OverTcp>;
