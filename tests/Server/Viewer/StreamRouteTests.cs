using System.Net;
using System.Text;
using System.Text.Json;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.Viewer.Api.Streams;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests the routes of streams. <see cref="RouteDenialTests"/> has the denials that all routes share.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamRouteTests : TenantSiteTest
{
    private const string Root = "/orleans-stream/own/events";
    private const string Provider = "service=own&provider=events";
    private const string Orders = $"/api/stream?{Provider}&stream=orders/1";
    private int _batches;

    [Fact]
    public async Task List_ByQuery_CountsAllStreamsAndListsThoseWithACauseFirst()
    {
        Add("orders healthy");
        Fail("orders Z%C3%BCrich", "no stock");
        Block("orders 1", "no paper");
        Add("orders 1");
        await SignInAsync(Site.ReadSecret);

        var reply = await Site.GetJsonAsync("/api/streams?limit=1");

        Assert.Equal("3 2 3 0", Fields(reply, "count", "problems", "matching", "unexamined"));
        Assert.Equal("3 1 False", Fields(reply.GetProperty("providers")[0], "backlog", "failed", "writable"));
        Assert.Equal(
            "orders/1 blocked 2 0 3 billing/1 no paper",
            Fields(Single(reply, "streams"), "stream", "status", "backlog", "failed", "blockedBy", "subscriber", "lastError"));
        Assert.Equal("orders/1 orders/Z%C3%BCrich", await ListAsync("/api/streams?problems=true", "streams", "stream"));
        Assert.Equal("orders/Z%C3%BCrich", await ListAsync("/api/streams?search=zür", "streams", "stream"));
        Assert.Equal("orders/1", await ListAsync("/api/streams?search=PAPER", "streams", "stream"));
    }

    [Fact]
    public async Task Totals_ABatchIsOlderThanAMinute_HaveAProblem()
    {
        Store.WallMs = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds();
        Add("orders 1");
        Store.Set("/orleans-stream/own/idle/encrypted", "key");
        Store.Set("/orleans-stream/stray", "not a service");
        await SignInAsync(Token);

        var provider = Single(await Site.GetJsonAsync("/api/stream-totals"), "providers");

        Assert.Equal("own events 1 0 True", Fields(provider, "service", "provider", "backlog", "failed", "writable"));
        Assert.InRange(provider.GetProperty("age").GetInt64(), 300_000, 600_000);
        Assert.True(provider.TryGetProperty("problem", out _));
        Assert.Equal("delayed", await ListAsync("/api/streams", "streams", "status"));
    }

    [Fact]
    public async Task Discard_ScheduledBatchHasJustComeDue_NamesItsNewId()
    {
        var scheduled = $"{DelayedBatches.DirectoryOf(Root, 3, DateTimeOffset.UtcNow.AddSeconds(-1))}/2";
        Store.Set(scheduled, Numbered(2));
        var move = DelayedBatches.PlanMoves([Store.Current.GetEntry(scheduled)!], DateTimeOffset.UtcNow).Single();
        await Store.WriteAsync(new(Store.NewRequestId(), move), default);
        await SignInAsync(Token);

        using var refusal = await Site.SendAsync(HttpMethod.Post, $"/api/batch?path={scheduled}&command=discard");

        var id = await ListAsync(Orders, "batches", "id");
        Assert.Equal(HttpStatusCode.Conflict, refusal.StatusCode);
        Assert.Contains($"queued as batch {id};", await refusal.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task DelayedBatches_OneIsOverdue_AreListedAndAreAProblemUntilItIsDiscarded()
    {
        var overdue = $"{DelayedBatches.DirectoryOf(Root, 3, DateTimeOffset.UtcNow.AddMinutes(-5))}/2";
        Store.Set($"{DelayedBatches.DirectoryOf(Root, 3, DateTimeOffset.UtcNow.AddDays(1))}/1", Numbered(1));
        Store.Set(overdue, Numbered(2));
        Store.Set($"{Root}/delayed/----------------a-b/-", "foreign");
        Store.Set($"{Root}/delayed/-----------------3/-", "foreign");
        await SignInAsync(Token);

        var before = await Site.GetJsonAsync("/api/streams");
        Assert.Equal("overdue 0 2 1", Fields(Single(before, "streams"), "status", "backlog", "scheduled", "overdue"));
        Assert.Equal("2", Fields(before, "examined"));
        Assert.True(Single(before, "providers").TryGetProperty("problem", out _));
        Assert.Equal("overdue scheduled", await ListAsync(Orders, "batches", "state"));
        Assert.True((await Site.GetJsonAsync($"/api/batch?path={overdue}")).TryGetProperty("due", out _));
        await RequireRefusedAsync(HttpMethod.Post, $"/api/batch?path={overdue}&command=retry", HttpStatusCode.Conflict);
        await PostAsync($"/api/batch?path={overdue}&command=discard");

        var after = await Site.GetJsonAsync("/api/streams");
        Assert.Equal("scheduled 0 1 0", Fields(Single(after, "streams"), "status", "backlog", "scheduled", "overdue"));
        Assert.False(Single(after, "providers").TryGetProperty("problem", out _));
    }

    [Theory]
    [InlineData("""{"name":"expiry","grain":"session/ann"}""", true)]
    [InlineData("doozer:jwe:secret", false)]
    [InlineData("[damaged", false)]
    public async Task Batch_IsANamedTimeout_HasItsNameIfReadableAndIsDiscardedWithItsPointer(string value, bool isReadable)
    {
        var directory = DelayedBatches.DirectoryOf(Root, 3, DateTimeOffset.UtcNow.AddDays(1));
        var batch = DoozerWrite.AppendedPath(directory, new(7));
        var pointers = TimeoutPointer.DirectoryOf(StreamFiles.At(Root), directory, "/a", "expiry");
        var pointer = DoozerWrite.AppendedPath(pointers, new(8));
        Store.Set(batch, Numbered(1));
        Store.Set(pointer, value);
        await SignInAsync(Token);

        var listed = Single(await Site.GetJsonAsync(Orders), "batches");
        var details = await Site.GetJsonAsync($"/api/batch?path={batch}");
        foreach (var reply in new[] { listed, details })
        {
            Assert.Equal(isReadable, reply.TryGetProperty("name", out _));
            Assert.True(!isReadable || Fields(reply, "name", "grain") == "expiry session/ann");
        }

        await PostAsync($"/api/batch?path={batch}&command=discard");

        Assert.Null(Store.Current.GetEntry(pointer));
    }

    [Theory]
    [InlineData("1", "unknown")]
    [InlineData("room", "noRoom")]
    public async Task Batch_ItsRecordIsEncrypted_WaitsAndBlocksNothing(string record, string cause)
    {
        Store.Set($"{Root}/0/1", "doozer:jwe:batch");
        Store.Set($"{Root}/blocked/0/1/{record}", "doozer:jwe:record");
        await SignInAsync(Token);

        var reply = await Site.GetJsonAsync($"/api/stream?{Provider}&stream=(encrypted)");

        var batch = Single(reply, "batches");
        Assert.Equal(("waiting", cause), (Fields(batch, "state"), Fields(batch.GetProperty("failure"), "cause")));
        Assert.Equal(cause, Fields(reply.GetProperty("stream").GetProperty("waitsFor"), "cause"));
        Assert.False(reply.GetProperty("stream").TryGetProperty("blockedBy", out _));
    }

    [Fact]
    public async Task Lists_AFailedBatchIsEncrypted_CountItAndGiveOnlyTheTimeOfItsFailure()
    {
        Store.WallMs = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds();
        Store.Set($"{Root}/failed/0/1", "doozer:jwe:batch");
        var failedAt = $"{Store.Current.GetEntry($"{Root}/failed/0/1")!.Time!.Value.ToUnixTimeMilliseconds()}";
        await SignInAsync(Token);

        var reply = await Site.GetJsonAsync($"/api/stream?{Provider}&stream=(encrypted)");

        Assert.Equal("0 1", Fields(await Site.GetJsonAsync(Orders), "matching", "encrypted"));
        Assert.Equal("0 1", Fields(await Site.GetJsonAsync("/api/streams?search=orders"), "matching", "encrypted"));
        Assert.Equal(failedAt, Fields(reply.GetProperty("stream"), "failedAt"));
        Assert.Equal(failedAt, Fields(Single(reply, "batches"), "failedAt"));
        Assert.False(Single(reply, "batches").TryGetProperty("published", out _));
    }

    [Fact]
    public async Task Batches_MoreThanTheLimit_StartWithTheBlockingOneAndGiveTheTotal()
    {
        Fail("orders 1");
        Fail("orders 1");
        Block("orders 1");
        Add("orders 1");
        await SignInAsync(Token);

        Assert.Equal("3 1", await ListAsync($"{Orders}&limit=2", "batches", "id"));
        Assert.Equal("4", Fields(await Site.GetJsonAsync($"{Orders}&limit=2"), "matching"));
        Assert.Equal("blocking failed failed", await ListAsync($"{Orders}&problems=true", "batches", "state"));
        Assert.Equal("queued", await ListAsync($"{Orders}&search=4", "batches", "state"));
        Assert.False((await Site.GetJsonAsync($"{Orders}0")).TryGetProperty("stream", out _));
    }

    [Fact]
    public async Task List_MoreFilesThanItExamines_CountsTheRestAndKeepsTheOtherQueues()
    {
        await AddManyAsync($"{Root}/0", StreamScanner.MaxFiles);
        Store.Set($"{Root}/7/1", "batch/1 orders other 0\nevents");
        await SignInAsync(Token);

        var reply = await Site.GetJsonAsync("/api/streams");

        Assert.Equal("2 1", Fields(reply, "count", "unexamined"));
        Assert.Equal(100, (await Site.GetJsonAsync(Orders)).GetProperty("batches").GetArrayLength());
    }

    [Fact]
    public async Task Show_BatchHasFailedSinceItWasListed_HasItsFailureAndExactNumbers()
    {
        var path = Fail("orders 1", events: """[{"type":"Shop.Placed","value":{"id":9007199254740993}}]""");
        await SignInAsync(Token);

        var reply = await Site.GetJsonAsync($"/api/batch?path={path.Replace("/failed", "", StringComparison.Ordinal)}");

        Assert.Equal($"{path} orders/1 True 1", Fields(reply, "path", "stream", "hasNames", "count"));
        Assert.Equal("error billing/1 at Bill()", Fields(Single(reply, "failures"), "cause", "subscriber", "stackTrace"));
        Assert.Equal("""Shop.Placed {"id":9007199254740993}""", Fields(Single(reply, "events"), "type", "json"));
    }

    [Fact]
    public async Task Show_EventsAreLarge_AreTruncatedAndCounted()
    {
        var item = $$"""{"type":"System.String","value":"{{new string('x', 200_000)}}"}""";
        var path = Fail("orders 1", events: $"[{item},{item},{item}]");
        await SignInAsync(Token);

        var reply = await Site.GetJsonAsync($"/api/batch?path={path}");

        Assert.Equal("3", Fields(reply, "count"));
        Assert.Equal("False True", await ListAsync($"/api/batch?path={path}", "events", "truncated"));
        Assert.InRange(reply.GetRawText().Length, 200_000, 300_000);
    }

    [Fact]
    public async Task Batch_IsEncrypted_IsCountedAndRetriedAsStoredAndNamesTheCommand()
    {
        const string Ciphertext = "doozer:jwe:ciphertext";
        const string Path = $"{Root}/failed/3/1";
        Second.Set(Path, Ciphertext);
        await SignInAsync(Site.WriteSecret);

        var stream = Single(await Site.GetJsonAsync("/stores/second/api/streams"), "streams");
        var batch = await Site.GetJsonAsync($"/stores/second/api/batch?path={Path}");
        await PostAsync($"/stores/second/api/stream?{Provider}&stream=(encrypted)&command=retry");

        Assert.Equal("(encrypted) 1 True", Fields(stream, "stream", "failed", "encrypted"));
        Assert.Equal($"True 0 doozer streams show {Path} --store second", Fields(batch, "encrypted", "count", "command"));
        Assert.Equal(Ciphertext, Assert.Single(Second.Current.Walk(Glob.Parse($"{Root}/3/*"))).Text);
        Assert.Equal("", await ListAsync("/api/streams", "streams", "stream"));
    }

    [Fact]
    public async Task Stream_NameIsLongerThanAnAddress_IsSelectedByItsShortName()
    {
        var space = new string('n', 10_000);
        Fail($"{space} 1");
        Fail($"{space} 2");
        await SignInAsync(Token);
        var names = (await ListAsync("/api/streams", "streams", "stream")).Split(' ');
        var address = $"/api/stream?{Provider}&stream={Uri.EscapeDataString(names[1])}";

        Assert.Equal("2", await ListAsync(address, "batches", "id"));
        await PostAsync($"{address}&command=discard");

        Assert.Equal(names[0], await ListAsync("/api/streams", "streams", "stream"));
    }

    [Theory]
    [InlineData($"/api/batch?path={Root}/0/0000000000000002", "1 3 4 5")]
    [InlineData($"{Orders}&batches=failed", "2 3 4 5")]
    [InlineData(Orders, "3 4 5")]
    [InlineData($"{Orders}&batches=all", "4 5")]
    [InlineData("/api/streams?service=own", "2 3 5")]
    [InlineData("/api/streams?service=own&batches=all", "")]
    public async Task Discard_BySelection_KeepsTheOtherBatches(string address, string kept)
    {
        Fail("orders 1");
        Block("orders 1");
        Add("orders 1");
        Fail("orders 2");
        Add("orders 2");
        await SignInAsync(Token);

        var result = await PostAsync($"{address}&command=discard");

        var ids = ListBatches().Select(file => BatchReport.IdOf(file.Path.Split('/')[^1])).Order().ToList();
        Assert.Equal(kept, string.Join(' ', ids));
        Assert.Equal($"{5 - ids.Count} 0 0", Fields(result, "done", "gone", "remaining"));
    }

    [Theory]
    [InlineData(null, "queued")]
    [InlineData("Slow", "waiting")]
    [InlineData("TimedOut", "waiting")]
    public async Task Discard_OldBacklogHasNoFailingSubscriber_KeepsIt(string? cause, string state)
    {
        Store.WallMs = DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds();
        Add("orders 1");
        if (cause is not null)
        {
            AddRecord($"{Root}/blocked", "no answer", "null", cause);
        }

        await SignInAsync(Token);

        Assert.Equal("0", Fields(await PostAsync($"{Orders}&command=discard"), "done"));
        Assert.Equal(state, await ListAsync(Orders, "batches", "state"));
        Assert.Equal(cause is null ? "" : "1", await ListAsync($"{Orders}&problems=true", "batches", "id"));
    }

    [Fact]
    public async Task Discard_BatchesArriveAfterTheGivenRevision_KeepsThem()
    {
        Add("orders 1");
        var seen = Store.Current.Revision;
        var later = Add("orders 1");
        await SignInAsync(Token);

        await PostAsync($"{Orders}&command=discard&batches=all&at={seen}");

        Assert.Equal(later, Assert.Single(ListBatches()).Path);
    }

    [Fact]
    public async Task Retry_MoreBatchesThanOneRequestTakes_ContinuesWithTheRest()
    {
        await AddManyAsync($"{Root}/failed/0", StreamRepairRoutes.MaxBatches + 2);
        await SignInAsync(Token);

        var first = await PostAsync($"{Orders}&command=retry");
        var second = await PostAsync($"{Orders}&command=retry&at={Fields(first, "at")}");

        Assert.Equal($"{StreamRepairRoutes.MaxBatches} 2", Fields(first, "done", "remaining"));
        Assert.Equal("2 0", Fields(second, "done", "remaining"));
        var queued = Store.Current.Walk(Glob.Parse($"{Root}/0/*")).ToList();
        Assert.Equal(Enumerable.Range(0, StreamRepairRoutes.MaxBatches + 2).Select(Numbered), queued.Select(file => file.Text));
        Assert.Equal("token:shop", queued[0].Author);
    }

    [Fact]
    public async Task Retry_AnotherOperatorIsFaster_QueuesNothingTwice()
    {
        var first = Fail("orders 1");
        Fail("orders 1");
        await SignInAsync(Token);
        Store.OnWrite = _ =>
        {
            Store.OnWrite = null;
            Store.Delete(first);
            return Task.FromResult<WriteReply?>(null);
        };

        Assert.Equal("1 1", Fields(await PostAsync($"{Orders}&command=retry"), "done", "gone"));

        Assert.Single(ListBatches());
    }

    [Fact]
    public async Task Discard_QuorumIsLostAfterATransaction_ReportsWhatWasDone()
    {
        await AddManyAsync($"{Root}/failed/0", 100);
        await SignInAsync(Token);
        var writes = 0;
        Store.OnWrite = _ => writes++ == 0
            ? Task.FromResult<WriteReply?>(null)
            : throw new DoozerUnavailableException("no quorum");

        using var response = await Site.SendAsync(HttpMethod.Post, $"{Orders}&command=discard");

        var error = await AccessTests.RequireRefusalAsync(response, HttpStatusCode.ServiceUnavailable, "unavailable");
        Assert.Contains($"{100 - ListBatches().Count} of 100", error.GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Routes_TokenCoversOnlyAPartOfTheProvider_NeitherReportNorChangeIt()
    {
        var path = Fail("orders 1");
        Permit(reads: [], writes: [$"{Root}/failed/**"]);
        await SignInAsync(Token);

        Assert.Equal("0 0", Fields(await Site.GetJsonAsync("/api/streams"), "count", "providerCount"));
        await RequireRefusedAsync(HttpMethod.Get, $"/api/batch?path={path}", HttpStatusCode.Forbidden);
        await RequireRefusedAsync(HttpMethod.Post, $"/api/batch?path={path}&command=discard", HttpStatusCode.Forbidden);
    }

    [Theory]
    [InlineData($"/api/batch?path={Root}/0/0000000000000001&command=retry", HttpStatusCode.Conflict)]
    [InlineData($"/api/batch?path={Root}/failed/5/1&command=retry", HttpStatusCode.Conflict)]
    [InlineData($"/api/batch?path={Root}/0/9&command=discard", HttpStatusCode.NotFound)]
    [InlineData("/api/batch?path=/own/a&command=discard", HttpStatusCode.BadRequest)]
    [InlineData($"{Orders}&command=forget", HttpStatusCode.BadRequest)]
    [InlineData($"{Orders}&command=retry&batches=all", HttpStatusCode.BadRequest)]
    [InlineData($"/api/stream?{Provider}&command=discard", HttpStatusCode.BadRequest)]
    [InlineData("/api/stream?stream=orders/1&command=discard", HttpStatusCode.BadRequest)]
    [InlineData("/api/streams?service=&command=discard", HttpStatusCode.BadRequest)]
    [InlineData("/api/streams?stream=orders/1&command=discard", HttpStatusCode.BadRequest)]
    public async Task Command_DoesNotApply_WritesNothing(string address, HttpStatusCode status)
    {
        Add("orders 1");
        Fail("orders 1");
        Store.Set($"{Root}/5", "a file in the place of a queue");
        Store.Set($"{Root}/failed/5/1", "batch/1 orders 5 0\nevents");
        await SignInAsync(Site.WriteSecret);

        await RequireRefusedAsync(HttpMethod.Post, address, status);
    }

    private static string Fields(JsonElement item, params string[] names) =>
        string.Join(' ', names.Select(name => item.GetProperty(name)));

    private static JsonElement Single(JsonElement reply, string list) => Assert.Single(reply.GetProperty(list).EnumerateArray());

    private static string Numbered(int number) => $"batch/1 orders 1 0\n{number}";

    private List<DoozerEntry> ListBatches() =>
        [.. Store.Current.Walk(Glob.Parse($"{Root}/**")).Where(file => StreamPath.TryParse(file.Path) is { IsRecord: false })];

    private async Task RequireRefusedAsync(HttpMethod method, string address, HttpStatusCode status)
    {
        var before = Store.Current;
        using var response = await Site.SendAsync(method, address);
        Assert.Equal(status, response.StatusCode);
        Assert.Equal(before.Revision, Store.Current.Revision);
    }

    /// <summary>Adds a batch of the stream whose namespace and key are given, and returns its path. IDs count from 1.</summary>
    private string Add(string stream, string directory = Root)
    {
        var path = $"{directory}/0/{++_batches:D16}";
        Store.Set(path, $"batch/1 {stream} 0\nevents");
        return path;
    }

    private string Fail(string stream, string reason = "failed", string events = "null")
    {
        var path = Add(stream, $"{Root}/failed");
        AddRecord($"{Root}/failed/reasons", reason, events);
        return path;
    }

    private void Block(string stream, string reason = "failed")
    {
        Add(stream);
        AddRecord($"{Root}/blocked", reason, "null");
    }

    private void AddRecord(string directory, string reason, string events, string cause = "Error") => Store.Set(
        $"{directory}/0/{_batches:D16}/1",
        $$"""
        {"failures":[{"cause":"{{cause}}","reason":"{{reason}}","subscriber":"billing/1","stackTrace":"at Bill()"}],
        "events":{{events}}}
        """);

    private async Task AddManyAsync(string directory, int count)
    {
        foreach (var numbers in Enumerable.Range(0, count).Chunk(DoozerTransaction.MaxParts))
        {
            var writes = numbers.Select(
                number => new DoozerWrite(WriteKind.Append, directory, Encoding.ASCII.GetBytes(Numbered(number))));
            var request = new WriteRequest(Store.NewRequestId(), new DoozerTransaction([], [.. writes], []));
            Assert.Equal(DoozerErrorCode.None, (await Store.WriteAsync(request, CancellationToken.None)).Error);
        }
    }

    private async Task<string> ListAsync(string address, string list, string field) =>
        string.Join(
            ' ', (await Site.GetJsonAsync(address)).GetProperty(list).EnumerateArray().Select(item => Fields(item, field)));

    private async Task<JsonElement> PostAsync(string address)
    {
        using var response = await Site.SendAsync(HttpMethod.Post, address);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return await response.Content.ReadFromJsonAsync<JsonElement>();
    }
}
