namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public abstract class FollowTests(SharedCluster shared)
{
    private readonly string _directory = SharedCluster.NewDirectory();

    [Fact]
    public async Task Follow_FilesThatChange_GivesTheStateAndThenEveryChange()
    {
        await shared.Client.CreateAsync($"{_directory}/a", "1");
        await using var states = shared.Client.FollowAsync($"{_directory}/**").GetAsyncEnumerator();
        Assert.Equal(("a=1", "+a"), await NextAsync());

        var revision = await shared.Client.CreateAsync($"{_directory}/b", "2");
        Assert.Equal(("a=1 b=2", "+b"), await NextAsync());
        Assert.Equal(revision, states.Current.Revision);

        await shared.Client.DeleteAsync($"{_directory}/a", Revision.Clobber);
        Assert.Equal(("b=2", "-a"), await NextAsync());

        async Task<(string Files, string Changes)> NextAsync()
        {
            Assert.True(await states.MoveNextAsync().AsTask().WaitAsync(TestTimes.Hang));
            return (string.Join(' ', states.Current.Files.Values.Select(file => $"{Name(file.Path)}={file.Text}")),
                string.Join(' ', states.Current.Changes.Select(
                    change => (change.Kind == DoozerEventKind.Set ? '+' : '-') + Name(change.Path))));
        }
    }

    [Fact]
    public async Task Follow_TransactionOfSeveralPages_GivesOneState()
    {
        await using var lease = await shared.Client.TakeLeaseAsync(TestCluster.LongLease);
        var writes = Enumerable.Range(0, 2500).Select(i => new DoozerWrite(WriteKind.Set, $"{_directory}/{i}", Lease: lease.Id));
        await Task.WhenAll(writes.Chunk(100).Select(chunk => shared.Client.CommitAsync(new([], chunk, []))));
        await using var states = shared.Client.FollowAsync($"{_directory}/*").GetAsyncEnumerator();
        await states.MoveNextAsync();
        var next = states.MoveNextAsync().AsTask();

        await lease.DisposeAsync();

        await next.WaitAsync(TestTimes.Hang);
        Assert.Empty(states.Current.Files);

        // A reread would give all deletions one revision.
        Assert.Equal(2500, states.Current.Changes.DistinctBy(change => change.Revision).Count());
    }

    [Fact]
    public async Task Values_AsTextAndJson_ComeBackWithTheirRevision()
    {
        var written = await shared.Client.SetAsync($"{_directory}/point", new Point(1, 2), Revision.Missing);

        var read = await shared.Client.GetAsync<Point>($"{_directory}/point");

        Assert.Equal(new DoozerValue<Point>(new(1, 2), written), read);
        Assert.Equal("""{"x":1,"y":2}""", (await shared.Client.GetAsync($"{_directory}/point"))!.Text);
        Assert.Null(await shared.Client.GetAsync<Point>($"{_directory}/nothing"));
    }

    private string Name(string path) => path[(_directory.Length + 1)..];

    private sealed record Point(int X, int Y);
}

public sealed class FollowTestsOverOrleans(OverOrleans shared) : FollowTests(shared), IClassFixture<OverOrleans>;

public sealed class FollowTestsOverTcp(OverTcp shared) : FollowTests(shared), IClassFixture<OverTcp>;
