using System.Text;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests behavior specific to the TCP transport.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SinglePortTests(OverTcp shared) : IClassFixture<OverTcp>, IAsyncLifetime
{
    private const int Large = 1 << 20;
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly DoozerClient _client = shared.NewClient();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync() => await _client.DisposeAsync();

    [Fact]
    public async Task Calls_OverOnePort_AreServedAsThroughOrleans()
    {
        var watch = _client.WatchAsync(_directory + "/**").GetAsyncEnumerator();
        var written = await _client.SetAsync(_directory + "/a", "1", Revision.Missing);
        Assert.Equal("1", (await shared.Cluster.Client.GetAsync(_directory + "/a"))?.Text);
        Assert.Equal(["a"], await _client.ListAsync(_directory));
        Assert.Equal(written, (await _client.StatAsync(_directory + "/a")).Revision);
        Assert.True(await watch.MoveNextAsync());
        Assert.Equal(written, watch.Current.Revision);

        await using (await _client.AcquireLockAsync(_directory))
        {
            Assert.Null(await shared.Cluster.Client.TryAcquireLockAsync(_directory, TimeSpan.Zero));
        }

        var refusal = await Assert.ThrowsAsync<DoozerRevisionMismatchException>(
            () => _client.CreateAsync(_directory + "/a", "2"));
        Assert.Contains("exists already", refusal.Message, StringComparison.Ordinal);
        var missing = await Assert.ThrowsAsync<DoozerException>(() => _client.ListAsync(_directory + "/none"));
        Assert.Equal(DoozerErrorCode.NoEntry, missing.Code);
    }

    [Fact]
    public async Task Commit_TooLargeForOneRequest_IsRefusedWithoutAffectingOtherCalls()
    {
        await _client.SetAsync(_directory + "/large", new byte[Large], Revision.Missing);
        var waiting = _client.WaitAsync(_directory + "/later", new(1));

        var refusal = await Assert.ThrowsAsync<DoozerException>(
            () => _client.If(_directory + "/large").Holds(new byte[Large])
                .Set(_directory + "/copy", new byte[Large]).CommitAsync());

        Assert.Equal(DoozerErrorCode.LimitExceeded, refusal.Code);
        Assert.Contains("nothing was changed", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(await _client.SetAsync(_directory + "/later", "", Revision.Missing), (await waiting).Revision);
    }

    [Fact]
    public async Task Write_LargerThanAFrame_NamesTheValueLimit()
    {
        var refusal = await Assert.ThrowsAsync<DoozerException>(() => _client.CreateAsync(_directory, new byte[2 * Large]));

        Assert.Contains($"at most {Large} are allowed (MaxValueBytes)", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Commit_ReadsExceedOneReply_ReturnsAllOfThem()
    {
        string[] paths = [_directory + "/one", _directory + "/two"];
        foreach (var path in paths)
        {
            await _client.SetAsync(path, Encoding.UTF8.GetBytes(path.PadRight(Large)), Revision.Missing);
        }

        var found = await _client.Transaction().Read(paths[0]).Read(paths[1]).CommitAsync();

        Assert.Equal(paths, found.Found.Select(file => Encoding.UTF8.GetString(file.Value.Span).TrimEnd()));
    }

    [Fact]
    public async Task Call_OfAStoreThatThePortDoesNotServe_NamesTheServedStore()
    {
        await using var client = shared.NewClient(new() { Store = "other" });

        var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.RevisionAsync());

        Assert.Contains("serves the store 'default' only", refusal.Message, StringComparison.Ordinal);
    }
}
