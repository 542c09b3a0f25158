namespace Orleans.Doozer.Integration.Tests;

[Collection(ExclusiveCluster.Name)]
[Trait(Tier.Name, Tier.Ci)]
public abstract class ReadTests(SharedCluster shared)
{
    private readonly string _directory = SharedCluster.NewDirectory();

    private IDoozer Client => shared.Client;

    private string File => _directory + "/file";

    [Fact]
    public async Task Get_MissingFile_IsNull() => Assert.Null(await Client.GetAsync(File));

    [Fact]
    public async Task Get_Directory_IsRefused()
    {
        await Client.CreateAsync(File, default);
        var error = await Assert.ThrowsAsync<DoozerException>(() => Client.GetAsync(_directory));
        Assert.Equal(DoozerErrorCode.IsDirectory, error.Code);
    }

    [Fact]
    public async Task Stat_FileDirectoryAndMissingPath_DistinguishesThem()
    {
        var created = await Client.CreateAsync(File, Bytes.Of("abc"));
        Assert.Equal(new DoozerStat(created, 3), await Client.StatAsync(File));
        Assert.Equal(new DoozerStat(Revision.Directory, 1), await Client.StatAsync(_directory));
        Assert.Equal(new DoozerStat(Revision.Missing, 0), await Client.StatAsync(File + "-not"));
    }

    [Fact]
    public async Task List_SeveralPages_AllNamesOfOneRevision()
    {
        var names = await CreateFilesAsync(25);
        var client = shared.NewClient(new DoozerClientOptions { PageSize = 7 });
        Assert.Equal(names, await client.ListAsync(_directory));
    }

    [Fact]
    public async Task List_FileOrMissingPath_IsRefused()
    {
        await Client.CreateAsync(File, default);
        var file = await Assert.ThrowsAsync<DoozerException>(() => Client.ListAsync(File));
        Assert.Equal(DoozerErrorCode.NotDirectory, file.Code);
        var nothing = await Assert.ThrowsAsync<DoozerException>(() => Client.ListAsync(_directory + "-not"));
        Assert.Equal(DoozerErrorCode.NoEntry, nothing.Code);
    }

    [Fact]
    public async Task Walk_WritesWhileItRuns_AllAsOfTheFirstPage()
    {
        var names = await CreateFilesAsync(25);
        var client = shared.NewClient(new DoozerClientOptions { PageSize = 4 });
        var seen = new List<string>();
        await foreach (var entry in client.WalkAsync(_directory + "/*"))
        {
            if (seen.Count == 0)
            {
                await Client.DeleteAsync($"{_directory}/{names[20]}", Revision.Clobber);
                await Client.CreateAsync(_directory + "/zz-new", default);
            }

            seen.Add(entry.Path[(_directory.Length + 1)..]);
        }

        Assert.Equal(names, seen);
    }

    [Fact]
    public async Task Page_AfterAPath_ContinuesInWalkingOrderAtTheCurrentRevision()
    {
        string[] paths = [.. "a/z a-b b c".Split(' ').Select(name => $"{_directory}/{name}")];
        var glob = $"{_directory}/**";
        await Task.WhenAll(paths[..3].Select(path => Client.CreateAsync(path, default)));
        var first = await ReadAsync(null, 1);
        await Client.DeleteAsync(paths[0], Revision.Clobber);
        var last = await Client.CreateAsync(paths[3], default);

        var second = await ReadAsync(paths[0], 3);

        Assert.Equal((paths[0], true), (Assert.Single(first.Entries).Path, first.HasMore));
        Assert.Equal(paths[1..], second.Entries.Select(entry => entry.Path));
        Assert.Equal((last, false), (second.Revision, second.HasMore));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => ReadAsync(null, 0));

        Task<DoozerPage> ReadAsync(string? after, int limit) => Client.ReadPageAsync(glob, after, limit);
    }

    [Fact]
    public async Task Get_ConcurrentReadsExceedOneReply_ReturnsEveryValue()
    {
        var large = new byte[700_000];
        for (var i = 0; i < 3; i++)
        {
            await Client.CreateAsync($"{_directory}/{i}", large);
        }

        var read = await Task.WhenAll(Enumerable.Range(0, 30).Select(number => Client.GetAsync($"{_directory}/{number % 3}")));

        Assert.All(read, entry => Assert.Equal(large.Length, entry!.Value.Length));
    }

    [Fact]
    public async Task Get_PastRevision_ReturnsTheValueAtThatRevision()
    {
        var first = await Client.CreateAsync(File, Bytes.Of("old"));
        await Client.SetAsync(File, Bytes.Of("new"), first);
        Assert.Equal("old", (await Client.GetAsync(File, DoozerRead.At(first))).Text());
        Assert.Null(await Client.GetAsync(File, DoozerRead.At(new Revision(first.Value - 1))));
        Assert.Equal(first, await Client.RevisionAsync(DoozerRead.At(first)));
    }

    [Theory]
    [InlineData(ReadConsistency.At)]
    [InlineData(ReadConsistency.AtLeast)]
    public async Task Get_FutureRevision_WaitsForIt(ReadConsistency consistency)
    {
        var now = await Client.RevisionAsync();
        var read = Client.GetAsync(File, new DoozerRead(consistency, new Revision(now.Value + 2)));
        await Client.NopAsync();
        Assert.False(read.IsCompleted);
        await Client.CreateAsync(File, Bytes.Of("come"));
        Assert.Equal("come", (await read.WaitAsync(TestTimes.Hang)).Text());
    }

    [Fact]
    public async Task Get_FutureRevisionCancelled_Throws()
    {
        var now = await Client.RevisionAsync();
        using var cancel = new CancellationTokenSource();
        var read = Client.GetAsync(File, DoozerRead.At(new Revision(now.Value + 1000)), cancel.Token);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => read.WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public async Task Get_RightAfterAWriteElsewhere_SeesItOnEveryNode()
    {
        var revision = await Client.CreateAsync(File, default);
        for (var round = 0; round < 30; round++)
        {
            revision = await shared.Cluster.ClientOf(round % 3).SetAsync(File, Bytes.Of($"{round}"), revision);
            for (var node = 0; node < 3; node++)
            {
                Assert.Equal($"{round}", (await shared.Cluster.ClientOf(node).GetAsync(File)).Text());
            }
        }
    }

    [Fact]
    public async Task Get_AtLeastTheOwnWrite_SeesItOnEveryNode()
    {
        var revision = await Client.CreateAsync(File, Bytes.Of("mine"));
        for (var node = 0; node < 3; node++)
        {
            Assert.Equal("mine", (await shared.Cluster.ClientOf(node).GetAsync(File, DoozerRead.AtLeast(revision))).Text());
        }
    }

    [Fact]
    public async Task Revision_Local_AnswersFromTheNodeItself()
    {
        var revision = await Client.NopAsync();
        await shared.Cluster.UntilAsync(
            () => shared.Cluster.Nodes.All(node => node.Store.Current.Revision >= revision),
            "not all nodes applied the revision");
        Assert.True(await shared.Cluster.ClientOf(2).RevisionAsync(DoozerRead.Local) >= revision);
    }

    private async Task<List<string>> CreateFilesAsync(int count)
    {
        var names = Enumerable.Range(10, count).Select(number => $"f{number}").ToList();
        await Task.WhenAll(names.Select(name => Client.CreateAsync($"{_directory}/{name}", default)));
        return names;
    }
}

public sealed class ReadTestsOverOrleans(ExclusiveOverOrleans shared) : ReadTests(shared);

public sealed class ReadTestsOverTcp(ExclusiveOverTcp shared) : ReadTests(shared);
