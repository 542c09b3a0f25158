using System.Net;
using System.Text;
using System.Text.Json;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests the routes of jobs. <see cref="RouteDenialTests"/> has the denials that all routes share.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class JobRouteTests : TenantSiteTest
{
    private const string State = "/job/own/state";
    private const string Claim = "/job/own/claim";
    private const string Plan = """ "plan":{"cron":"0 2 * * *","zone":"UTC"} """;
    private const string Turn = """{"first":"2020-01-01T02:00:00Z","due":"2020-01-01T02:00:00Z","count":1,"attempt":1}""";
    private const string Started = $$"""{ {{Plan}}, "turn":{{Turn}} }""";

    private JobState Stored => JobState.Parse(Store.Current.Get(State).Value.Span)!;

    [Fact]
    public async Task List_ByQuery_CountsAllJobsAndListsTheNamedAndTheLateOnesFirst()
    {
        Store.Set("/job/z%20late/state", Started);
        Store.Set("/job/damaged/state", "rubbish");
        await SignInAsync(Site.ReadSecret);

        var reply = await Site.GetJsonAsync("/api/jobs?search=OWN&limit=1");

        string[] totals = ["count", "problems", "unreadable", "matching"];
        Assert.Equal([3, 1, 1, 2], totals.Select(name => reply.GetProperty(name).GetInt32()));
        Assert.Equal("own", await ListAsync("/api/jobs?search=OWN&limit=1"));
        Assert.Equal("z late, own, owner", await ListAsync("/api/jobs"));
        Assert.Equal("owner, z late", await ListAsync("/api/jobs?first=owner&first=missing&limit=2"));
        Assert.Equal("z late", await ListAsync("/api/jobs?first=owner&problems=true"));
    }

    [Fact]
    public async Task List_MoreJobsThanItExamines_CountsTheRest()
    {
        foreach (var number in Enumerable.Range(0, 10_001))
        {
            Store.Set($"/job/many-{number}/state", $"{{{Plan}}}");
        }

        await SignInAsync(Site.ReadSecret);

        var reply = await Site.GetJsonAsync("/api/jobs?limit=1");

        Assert.Equal(10_000, reply.GetProperty("count").GetInt32());
        Assert.Equal(3, reply.GetProperty("unexamined").GetInt32());
        Assert.Equal(1, (await Site.GetJsonAsync("/api/warnings")).GetProperty("unexamined").GetArrayLength());
    }

    [Fact]
    public async Task Cancel_NamesItsRun_AppliesAfterItsStartButNotToALaterRun()
    {
        await SignInAsync(Token);
        Assert.Equal(HttpStatusCode.OK, await SendAsync("run"));
        var run = (await Site.GetJsonAsync("/api/jobs")).GetProperty("jobs")[0].GetProperty("run").GetInt64();
        var started = Stored with { Turn = Stored.Turn! with { Attempt = 1 } };

        StartRun();
        Assert.Equal(HttpStatusCode.Conflict, await SendAsync($"cancel&run={run}"));
        Store.Set(State, Encoding.UTF8.GetString(started.Format()));

        Assert.Equal(HttpStatusCode.OK, await SendAsync($"cancel&run={run}"));
        Assert.Equal(started.Turn, Stored.Cancel?.Turn);
    }

    [Fact]
    public async Task List_TokenMayNotReadAClaim_OmitsItsOwner()
    {
        StartRun();
        await SignInAsync(Token);
        Assert.Contains(Hidden, (await Site.GetJsonAsync("/api/jobs")).GetRawText(), StringComparison.Ordinal);

        Permit(reads: [State], writes: []);

        Assert.Equal("own", await ListAsync("/api/jobs"));
        Assert.DoesNotContain(Hidden, (await Site.GetJsonAsync("/api/jobs")).GetRawText(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Routes_WithAStorePrefix_UseOnlyThatStore()
    {
        Second.Set(State, $"{{{Plan}}}");
        await SignInAsync(Site.WriteSecret);

        using var response = await Site.SendAsync(HttpMethod.Post, $"/stores/second/api/job?path={State}&command=pause");

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        Assert.False(Stored.IsPaused);
        var job = Assert.Single((await Site.GetJsonAsync("/stores/second/api/jobs")).GetProperty("jobs").EnumerateArray());
        Assert.Equal("paused", job.GetProperty("status").GetString());
    }

    [Fact]
    public async Task Cancel_ProcessHasTheClaim_CompletesTheRunOnlyIfForced()
    {
        StartRun();

        Assert.Equal(HttpStatusCode.OK, await SendAsync("cancel"));
        Assert.NotNull(JobRules.FindCancellation(Stored));
        Assert.True(Store.Current.Stat(Claim).Exists);

        Assert.Equal(HttpStatusCode.OK, await SendAsync("forceCancel"));
        Assert.Equal("canceled by token:shop", Stored.Last?.Error);
        Assert.False(Store.Current.Stat(Claim).Exists);
        Assert.Equal("token:shop", Store.Current.GetEntry(State)!.Author);
    }

    [Fact]
    public async Task ForceCancel_TokenMayWriteOnlyTheState_IsDenied()
    {
        StartRun();
        Permit(reads: ["/job/**"], writes: [State]);

        Assert.Equal(HttpStatusCode.OK, await SendAsync("cancel"));
        Assert.Equal(HttpStatusCode.Forbidden, await SendAsync("forceCancel"));

        Assert.NotNull(Stored.Turn);
        Assert.True(Store.Current.Stat(Claim).Exists);
    }

    [Fact]
    public async Task ForceCancel_JobChangedAfterTheGivenRevision_ChangesNothing()
    {
        var seen = Store.Set(State, Started);
        StartRun();

        Assert.Equal(HttpStatusCode.Conflict, await SendAsync($"forceCancel&revision={seen}"));

        Assert.Null(Stored.Cancel);
        Assert.Equal(HttpStatusCode.OK, await SendAsync($"forceCancel&revision={Store.Current.Stat(State).Revision}"));
    }

    [Theory]
    [InlineData(1, HttpStatusCode.OK)]
    [InlineData(int.MaxValue, HttpStatusCode.Conflict)]
    public async Task Pause_ProcessWritesConcurrently_KeepsItsWriteAndRetriesWithinABound(int writes, HttpStatusCode status)
    {
        Store.OnWrite = _ =>
        {
            if (writes-- > 0)
            {
                Store.Set(State, Started);
            }

            return Task.FromResult<Grains.WriteReply?>(null);
        };

        Assert.Equal(status, await SendAsync("pause"));

        Assert.NotNull(Stored.Turn);
        Assert.Equal(status == HttpStatusCode.OK, Stored.IsPaused);
    }

    [Theory]
    [InlineData(State, "resume", HttpStatusCode.OK)]
    [InlineData(State, "cancel", HttpStatusCode.Conflict)]
    [InlineData("/job/busy/state", "run", HttpStatusCode.Conflict)]
    [InlineData("/job/missing/state", "run", HttpStatusCode.NotFound)]
    [InlineData("/job/damaged/state", "pause", HttpStatusCode.NotFound)]
    [InlineData(State, "forget", HttpStatusCode.BadRequest)]
    [InlineData(Claim, "pause", HttpStatusCode.BadRequest)]
    [InlineData("/app/own/state", "pause", HttpStatusCode.BadRequest)]
    public async Task Command_DoesNotApply_WritesNothing(string path, string command, HttpStatusCode status)
    {
        Permit(reads: [], writes: ["/**"]);
        Store.Set("/job/busy/state", Started);
        var revision = Store.Set("/job/damaged/state", "rubbish");

        Assert.Equal(status, await SendAsync(command, path));

        Assert.Equal(revision, Store.Current.Revision.Value);
    }

    private void StartRun()
    {
        Store.Set(State, Started);
        Store.Set(Claim, $"2020-01-01T02:00:00Z {Hidden}");
    }

    private async Task<string> ListAsync(string address)
    {
        IEnumerable<JsonElement> jobs = (await Site.GetJsonAsync(address)).GetProperty("jobs").EnumerateArray();
        return string.Join(", ", jobs.Select(job => job.GetProperty("name").GetString()));
    }

    private async Task<HttpStatusCode> SendAsync(string command, string path = State)
    {
        var address = $"/api/job?path={path}&command={command}";
        using var response = await Site.SendAsync(HttpMethod.Post, address, null, Bearer(Token));
        return response.StatusCode;
    }
}
