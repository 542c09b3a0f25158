using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests that a rejected request names its cause, and that one that cannot succeed is not sent.</summary>
public sealed class RejectionTests : IDisposable
{
    private const int Limit = 100_000;
    private readonly FakeStore _store = FakeStore.Create().Store;
    private readonly VirtualTime _time = new();
    private readonly DoozerClient _client;
    private int _limit = Limit;

    public RejectionTests()
    {
        var route = _store.OnRoute();
        _store.OnRoute = () => route with { MaxValueBytes = _limit };
        _client = _store.CreateClient(_time);
    }

    public void Dispose() => _client.Dispose();

    [Fact]
    public async Task Write_AboveTheLimit_IsNotSentUntilTheLimitIsRaised()
    {
        // After a read, a write needs no route for its log position.
        await _client.RevisionAsync();
        var error = await Assert.ThrowsAsync<DoozerException>(() => _client.CreateAsync("/a", new byte[Limit + 1]));
        Assert.Equal(DoozerErrorCode.LimitExceeded, error.Code);
        Assert.Contains("MaxValueBytes", error.Message, StringComparison.Ordinal);
        Assert.Empty(_store.Writes);

        _limit++;
        _time.Advance(TimeSpan.FromSeconds(5));
        await _client.RevisionAsync();
        await _client.CreateAsync("/a", new byte[Limit + 1]);
        Assert.Single(_store.Writes);
    }

    [Fact]
    public async Task Write_NodeReportsNoLimit_IsSent()
    {
        _limit = 0;

        await _client.CreateAsync("/a", new byte[2 << 20]);

        Assert.Single(_store.Writes);
    }

    [Fact]
    public async Task Write_NodeReportedNoLimitLongAgo_RefreshesItWithoutWaiting()
    {
        var node = new FakeConnection("A");
        using var client = new DoozerClient(_ => new FakeConnections(node), new(), new ClusterConnection(), _time, null, null);
        await client.CreateAsync("/a", new byte[Limit]);
        _time.Advance(TimeSpan.FromSeconds(5));
        await client.RevisionAsync();
        node.IsBlocked = true;
        var routes = node.Routes;

        await client.CreateAsync("/b", new byte[Limit]).WaitAsync(TestTimes.Hang);
        await client.CreateAsync("/c", new byte[Limit]).WaitAsync(TestTimes.Hang);

        Assert.Equal(routes + 1, node.Routes);
    }

    [Fact]
    public async Task Transaction_EachBranchIsWithinTheLimit_IsSent()
    {
        DoozerWrite[] branch = [new(WriteKind.Set, "/a", new byte[Limit])];

        Assert.True((await _client.CommitAsync(new([], branch, branch))).Succeeded);
    }

    [Fact]
    public async Task Write_Throttled_IsNotTakenForALackOfRoom()
    {
        var throttled = new WriteReply(DoozerErrorCode.LimitExceeded, "rate", default, 0) { RetryAfterMs = 60_000 };
        _store.OnWrite = _ => Task.FromResult(throttled);

        Assert.False((await Assert.ThrowsAsync<DoozerException>(() => _client.NopAsync())).LacksRoom);
        await Assert.ThrowsAsync<DoozerException>(() => new Counter(_client, "/n").AddAsync(1));

        Assert.Equal([WriteKind.Nop, WriteKind.Add], _store.Writes.Select(write => write.Transaction.Then[0].Kind));
    }

    [Fact]
    public async Task Read_GatewayShedsLoad_NamesThatCauseAlsoForLocksAndHealthChecks()
    {
        _store.OnPosition = () => throw new GatewayTooBusyException("shedding load");

        var error = await Assert.ThrowsAsync<DoozerUnavailableException>(() => _time.RunAsync(_client.RevisionAsync()));

        Assert.Contains("shedding load", error.Message, StringComparison.Ordinal);
        Assert.StartsWith("the last request was rejected: shedding load", _client.UnavailableReason, StringComparison.Ordinal);
    }
}
