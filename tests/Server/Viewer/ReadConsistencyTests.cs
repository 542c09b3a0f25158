using System.Net;
using System.Net.WebSockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Api;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>
/// Reads at a node that lags behind the cluster or has no quorum. The store's read hook stands in for the other nodes.
/// </summary>
public sealed class ReadConsistencyTests : IAsyncLifetime, IDisposable
{
    private const string Marker = "acknowledged";
    private readonly SingleNodeStore _store = new(history: 50);
    private readonly FakeTimeProvider _time = new();
    private readonly ViewerNode _node = new();
    private readonly DoozerMetrics _metrics = new();
    private readonly HttpClient _client = new();
    private ViewerHost _host = null!;

    public static TheoryData<string> Routes =>
    [
        "/api/file?path=/app/x", "/api/raw?path=/app/x", "/api/tree?path=/app", "/api/find?glob=/app/**",
        "/api/history?path=/app/x",
        "/api/events?glob=/app/**", "/api/changes?limit=9", "/api/changes?glob=/app/**", "/api/compare?path=/app&revision=6",
        "/api/locks?",
        "/api/jobs?",
        "/api/warnings?",
        "/api/stream-totals?",
        "/api/streams?",
        "/api/stream?service=shop&provider=events&stream=orders/1",
        "/api/batch?path=/orleans-stream/shop/events/0/1",
        "/api/log?path=/app",
        "/api/space?path=/app",
        "/api/tokens?",
    ];

    public async Task InitializeAsync()
    {
        _store.Set("/app/x", "old");
        _store.Set("/orleans-stream/shop/events/0/1", "batch/1 orders 1 0\nevents");
        _store.Status = _store.Status with { OldestRevision = new(1) };
        _node.Serve(new ServiceCollection().AddSingleton<IStoreNodes>(_store)
            .AddSingleton<IStoreInspectors>(_store)
            .AddSingleton(_metrics)
            .AddOptions().BuildServiceProvider());
        _host = await ViewerHost.StartAsync(_node, new() { Address = new(IPAddress.Loopback, 0) }, time: _time);
        _client.BaseAddress = _host.Address;
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    public void Dispose()
    {
        _client.Dispose();
        _node.Dispose();
        _metrics.Dispose();
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Read_AtALaggingNode_SeesTheAcknowledgedWriteUnlessItIsLocal(string route)
    {
        ApplyWritesAt(ReadConsistency.Linearizable);

        var local = await GetAsync($"{route}&fresh=false");
        var latest = await GetAsync(route);

        Assert.Equal((HttpStatusCode.OK, true, false), (local.Status, local.IsStale, local.SeesWrite));
        Assert.Equal((HttpStatusCode.OK, false, true), (latest.Status, latest.IsStale, latest.SeesWrite));
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Read_WithoutAQuorum_FailsUnlessItIsLocal(string route)
    {
        LoseQuorum();

        Assert.Equal((HttpStatusCode.ServiceUnavailable, false, false), await GetAsync(route));
        Assert.Equal((HttpStatusCode.ServiceUnavailable, false, false), await GetAsync($"{route}&fresh=true"));
        Assert.Equal((HttpStatusCode.OK, true, false), await GetAsync($"{route}&fresh=false"));
    }

    [Fact]
    public async Task Read_QuorumIsSlow_WaitsForIt()
    {
        _store.OnRead = (_, cancellationToken) =>
        {
            _time.Advance(TimeSpan.FromSeconds(9));
            cancellationToken.ThrowIfCancellationRequested();
            return Task.CompletedTask;
        };

        Assert.Equal((HttpStatusCode.OK, false, false), await GetAsync("/api/file?path=/app/x"));
    }

    [Fact]
    public async Task Read_WithoutAQuorum_NamesTheParameterForLocalData()
    {
        LoseQuorum();

        using var response = await _client.GetAsync(new Uri("/api/raw?path=/app/x", UriKind.Relative));

        Assert.Contains("fresh=false", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", HttpStatusCode.ServiceUnavailable)]
    [InlineData("&fresh=false", HttpStatusCode.OK)]
    public async Task LongPoll_QuorumIsLostWhileItWaits_FailsUnlessItIsLocal(string query, HttpStatusCode expected)
    {
        _store.OnWatch = _ =>
        {
            LoseQuorum();
            _time.Advance(TimeSpan.FromSeconds(1));
            return Task.CompletedTask;
        };

        Assert.Equal(expected, (await GetAsync($"/api/events?glob=/app/**&wait=0.01{query}")).Status);
    }

    [Fact]
    public async Task LongPoll_AtANodeThatFallsBehind_SeesTheAcknowledgedWrite()
    {
        _store.OnWatch = _ =>
        {
            _store.OnWatch = null;
            ApplyWritesAt(ReadConsistency.Linearizable);
            _time.Advance(TimeSpan.FromSeconds(1));
            return Task.CompletedTask;
        };

        Assert.Equal((HttpStatusCode.OK, false, true), await GetAsync("/api/events?glob=/app/**&wait=0.01"));
    }

    [Fact]
    public async Task Stream_QuorumIsLost_ClosesAndIsRefusedAfterward()
    {
        using var page = await ConnectAsync("/api/live");
        Assert.Equal("live", await ReceiveStateAsync(page));
        LoseQuorum();

        Assert.Equal(1013, await AdvanceUntilAsync(page.ReceiveCloseAsync()));
        var refusal = await Assert.ThrowsAsync<WebSocketException>(() => ConnectAsync("/api/live"));
        Assert.Contains("503", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stream_OfLocalData_IsStaleUntilAQuorumAnswers()
    {
        LoseQuorum();
        using var page = await ConnectAsync("/api/live?fresh=false");
        Assert.Equal("stale", await ReceiveStateAsync(page));

        _store.OnRead = null;

        await Wait.UntilAsync(async () => await AdvanceUntilAsync(ReceiveStateAsync(page)) == "live", "the stream is live");
    }

    [Theory]
    [InlineData("/api/file?path=/app/x")]
    [InlineData("/api/raw?path=/app/x&fresh=false")]
    [InlineData("/api/tree?path=/app&fresh=true")]
    [InlineData("/api/find?glob=/app/**")]
    public async Task Read_OfARevisionNotYetApplied_WaitsForIt(string route)
    {
        ApplyWritesAt(ReadConsistency.AtLeast);
        var read = await GetAsync($"{route}&revision={_store.Current.Revision.Value + 2}");
        Assert.Equal((HttpStatusCode.OK, true), (read.Status, read.SeesWrite));
    }

    [Fact]
    public async Task Read_WithoutAQuorum_ServesAppliedRevisionsButDeniesNoFile()
    {
        LoseQuorum();
        var revision = _store.Current.Revision.Value;
        Assert.Equal((HttpStatusCode.OK, false, false), await GetAsync($"/api/file?path=/app/x&revision={revision}"));
        Assert.Equal(
            HttpStatusCode.ServiceUnavailable, (await GetAsync($"/api/file?path=/app/x&revision={revision + 1}")).Status);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await GetAsync("/api/file?path=/app/missing")).Status);
        Assert.Equal((HttpStatusCode.NotFound, true, false), await GetAsync("/api/file?path=/app/missing&fresh=false"));
        Assert.Equal(HttpStatusCode.BadRequest, (await GetAsync("/api/file?path=/app/x&fresh=yes")).Status);
    }

    [Fact]
    public async Task AccessToken_WithoutAQuorum_OnlyReadsLocallyAndScrapes()
    {
        UseToken(reads: [], writes: ["/app/**"]);
        LoseQuorum();

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await GetAsync("/api/file?path=/app/x")).Status);
        Assert.Equal((HttpStatusCode.OK, true, false), await GetAsync("/api/file?path=/app/x&fresh=false"));
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/metrics")).Status);
        using var write = await _client.PutAsync(new Uri("/api/raw?path=/app/y&revision=0", UriKind.Relative), null);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, write.StatusCode);
    }

    [Fact]
    public async Task AccessToken_ReadOnly_ScrapesMetricsUntilItIsRevoked()
    {
        var path = UseToken(reads: ["/app/**"], writes: []);
        Assert.Equal(HttpStatusCode.OK, (await GetAsync("/metrics")).Status);
        Assert.Equal(HttpStatusCode.Forbidden, (await GetAsync("/api/cluster")).Status);

        _store.Delete(path);
        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync("/metrics")).Status);
    }

    [Fact]
    public async Task AccessToken_RevokedBeforeTheAwaitedRevision_IsRejected()
    {
        var path = UseToken(reads: ["/app/**"], writes: []);
        ApplyWritesAt(ReadConsistency.AtLeast, first: () => _store.Delete(path));

        var read = await GetAsync($"/api/file?path=/app/x&fresh=false&revision={_store.Current.Revision.Value + 3}");

        Assert.Equal((HttpStatusCode.Unauthorized, false), (read.Status, read.SeesWrite));
    }

    [Theory]
    [InlineData("/api/file?path=/app/x")]
    [InlineData("/api/raw?path=/app/x")]
    [InlineData("/api/tree?path=/app")]
    [InlineData("/api/find?glob=/app/**")]
    [InlineData("/api/history?path=/app/x")]
    [InlineData("/api/log?path=/app")]
    [InlineData("/api/space?path=/app")]
    [InlineData("/api/changes?limit=9")]
    [InlineData("/api/changes?glob=/app/**")]
    [InlineData("/api/compare?path=/app&revision=6", HttpStatusCode.Unauthorized)] // The revision check reads first.
    [InlineData("/api/events?glob=/app/**", HttpStatusCode.Forbidden)]
    public async Task AccessToken_RevokedRightAfterItsCheck_SeesNoLaterWrite(
        string route, HttpStatusCode expected = HttpStatusCode.OK)
    {
        var path = UseToken(reads: ["/**"], writes: []);
        _store.AfterCurrent = () =>
        {
            _store.AfterCurrent = null;
            _store.Delete(path);
            _store.Set("/app/x", Marker);
            _store.Set($"/app/{Marker}", "");
        };

        Assert.Equal((expected, true, false), await GetAsync($"{route}&fresh=false"));
        Assert.Null(_store.AfterCurrent);
    }

    [Theory]
    [InlineData("/api/file?path=/app/x")]
    [InlineData("/api/tree?path=/app")]
    public async Task AccessToken_RevokedRightAfterItsCheck_CannotRequestALaterRevision(string route)
    {
        var path = UseToken(reads: ["/**"], writes: []);
        var later = _store.Current.Revision.Value + 2;
        _store.OnRead = (_, _) =>
        {
            _store.OnRead = null;
            _store.AfterCurrent = () => RevokeAndWrite(path);
            throw new OperationCanceledException();
        };

        Assert.Equal((HttpStatusCode.BadRequest, true, false), await GetAsync($"{route}&fresh=false&revision={later}"));
        Assert.Equal(later, _store.Current.Revision.Value);
    }

    [Fact]
    public async Task AccessToken_RevokedRightAfterItsCheck_ComparesNoLaterWrite()
    {
        var path = UseToken(reads: ["/**"], writes: []);

        // The revision check reads first, and the token's check second.
        _store.AfterCurrent = () => _store.AfterCurrent = () => RevokeAndWrite(path);

        Assert.Equal((HttpStatusCode.OK, true, false), await GetAsync("/api/compare?path=/app&revision=6&fresh=false"));
        Assert.Null(_store.AfterCurrent);
    }

    [Fact]
    public async Task AccessToken_UnknownToStaleState_IsDecidedByAQuorum()
    {
        const string Route = "/api/file?path=/app/x&fresh=false";
        var path = UseToken(reads: ["/app/**"], writes: []);
        var entry = _store.Current.GetEntry(path)!.Text;
        _store.Delete(path);
        LoseQuorum();
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await GetAsync(Route)).Status);

        ApplyWritesAt(ReadConsistency.Linearizable, first: () => _store.Set(path, entry));
        var read = await GetAsync(Route);

        Assert.Equal((HttpStatusCode.OK, true), (read.Status, read.SeesWrite));
    }

    [Theory]
    [InlineData("/api/log?path=/app", HttpStatusCode.OK)]
    [InlineData("/api/changes?limit=9", HttpStatusCode.OK)]
    [InlineData("/api/compare?path=/app&since=0", HttpStatusCode.Gone)]
    [InlineData("/api/events?glob=/app/**&from=1&wait=60", HttpStatusCode.Gone)]
    public async Task Scan_HistoryIsCompactedMeanwhile_FailsOnlyIfItMustBeComplete(string route, HttpStatusCode expected)
    {
        // The store's status still names revision 1 as the oldest.
        for (var i = 0; i < 100; i++)
        {
            _store.Nop();
        }

        Assert.Equal(expected, (await GetAsync(route)).Status);
    }

    private static async Task<string?> ReceiveStateAsync(PageSocket page) =>
        (await page.ReceiveAsync("state")).GetProperty("state").GetString();

    private async Task<PageSocket> ConnectAsync(string route)
    {
        var socket = new ClientWebSocket();
        await socket.ConnectAsync(new($"ws://{_host.Address.Authority}{route}"), CancellationToken.None);
        return new(socket);
    }

    private async Task<T> AdvanceUntilAsync<T>(Task<T> task)
    {
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(1));
                return Task.FromResult(task.IsCompleted);
            },
            "the node answers");
        return await task;
    }

    private void RevokeAndWrite(string tokenPath)
    {
        _store.AfterCurrent = null;
        _store.Delete(tokenPath);
        _store.Set($"/app/{Marker}", "");
    }

    /// <summary>Makes the node apply some writes only when a read waits for them.</summary>
    private void ApplyWritesAt(ReadConsistency consistency, Action? first = null) => _store.OnRead = (read, _) =>
    {
        if (read.Consistency == consistency)
        {
            _store.OnRead = null;
            first?.Invoke();
            _store.Set("/app/x", Marker);
            _store.Set($"/app/{Marker}", "");
            _store.Set($"/lock/{Marker}/0000000000000001", "");
            _store.Set(AccessEntry.PathOf(Marker), new AccessEntry("key", ["/app/**"], [], Operates: false).ToString());
            _store.Set(JobFiles.StateOf(Marker), """{"plan":{"cron":"0 2 * * *","zone":"UTC"}}""");
            _store.Set($"/orleans-stream/shop/{Marker}/failed/0/2", "batch/1 orders 1 0\nevents");
            _store.Set(
                "/orleans-stream/shop/events/blocked/0/1/3", $$"""{"failures":[{"cause":"Error","reason":"{{Marker}}"}]}""");
        }

        return Task.CompletedTask;
    };

    /// <summary>Makes each read that waits take just under a second, and then fail unless its caller has canceled it.</summary>
    private void LoseQuorum() => _store.OnRead = (read, cancellationToken) =>
    {
        if (read.Consistency == ReadConsistency.At)
        {
            return Task.CompletedTask;
        }

        _time.Advance(TimeSpan.FromMilliseconds(999));
        cancellationToken.ThrowIfCancellationRequested();
        throw new DoozerUnavailableException("no quorum");
    };

    private string UseToken(string[] reads, string[] writes)
    {
        var token = AccessToken.Create("team", ClusterIdentity.FromSecret(ClusterSecret.Create()));
        _store.Set(AccessEntry.PathOf(token.Name), new AccessEntry(token.Key, reads, writes, Operates: false).ToString());
        _client.DefaultRequestHeaders.Authorization = new("Bearer", token.ToString());
        return AccessEntry.PathOf(token.Name);
    }

    private async Task<(HttpStatusCode Status, bool IsStale, bool SeesWrite)> GetAsync(string route)
    {
        using var response = await _client.GetAsync(new Uri(route, UriKind.Relative));
        var body = await response.Content.ReadAsStringAsync();
        var isStale = response.Headers.Contains(ReadBarrier.StaleHeader);
        return (response.StatusCode, isStale, body.Contains(Marker, StringComparison.Ordinal));
    }
}
