using System.Net;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Tests the writes and sessions of a node that is behind the leader, or cannot reach it.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class LaggingNodeTests : TenantSiteTest
{
    private static readonly LeaseId Lease = new(1);

    [Fact]
    public async Task Revoke_GrantIsNotYetApplied_DeletesTheLease()
    {
        ApplyAtTheNextQuorumRead(Lease.Path, "60000 worker");

        await CallAsync(HttpStatusCode.OK, HttpMethod.Delete, $"/api/lease?lease={Lease}");

        Assert.Null(Store.Current.GetEntry(Lease.Path));
    }

    [Fact]
    public async Task Restore_ItsRevisionIsNotYetApplied_WaitsForIt()
    {
        var revision = Store.Current.Revision.Next.Value;
        var files = new[] { new { path = "/own/a", revision = Store.Current.Stat("/own/a").Revision.Value } };
        ApplyAtTheNextQuorumRead("/own/b", "");

        await CallAsync(HttpStatusCode.OK, HttpMethod.Post, "/api/restore", new { revision, files });
    }

    [Fact]
    public async Task Restore_AFilesRevisionIsNotYetApplied_WaitsForIt()
    {
        var revision = Store.Current.Revision.Value;
        var files = new[] { new { path = "/own/a", revision = revision + 1 } };
        ApplyAtTheNextQuorumRead("/own/a", "newer");

        await CallAsync(HttpStatusCode.OK, HttpMethod.Post, "/api/restore", new { revision, files });

        Assert.Equal("visible", Store.Current.GetEntry("/own/a")!.Text);
    }

    [Fact]
    public async Task Conflict_ItsCauseIsNotYetApplied_NamesIt()
    {
        var changes = new[] { new { path = "/own/c", revision = 0, value = "" } };
        FailWrites(DoozerErrorCode.RevisionMismatch);

        ApplyAtTheNextQuorumRead("/own/b", "newer");
        var single = await CallAsync(HttpStatusCode.Conflict, HttpMethod.Put, "/api/raw?path=/own/b&revision=0");
        ApplyAtTheNextQuorumRead("/own/c", "newer");
        var transaction = await CallAsync(HttpStatusCode.Conflict, HttpMethod.Post, "/api/transaction", new { changes });

        Assert.Contains("newer", single, StringComparison.Ordinal);
        Assert.Contains("/own/c", transaction, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(DoozerErrorCode.OutcomeUnknown, HttpStatusCode.GatewayTimeout)]
    [InlineData(DoozerErrorCode.Unavailable, HttpStatusCode.ServiceUnavailable)]
    [InlineData(DoozerErrorCode.ReadOnly, HttpStatusCode.ServiceUnavailable)]
    public async Task Write_IsNotAcknowledged_ReportsWhyAndIsNotRepeated(DoozerErrorCode error, HttpStatusCode expected)
    {
        FailWrites(error);

        await CallAsync(expected, HttpMethod.Put, "/api/raw?path=/own/b&revision=0");
        await CallAsync(expected, HttpMethod.Post, "/api/lease");

        Assert.Equal(2, Store.WritesBegun.Value);
    }

    [Fact]
    public async Task Locks_ReadFromLocalState_DoNotAskTheLeader()
    {
        Store.Set(Lease.Path, "60000 worker");
        await CallAsync(HttpStatusCode.OK, HttpMethod.Put, $"/api/raw?path=/lock/a/0000000000000001&revision=0&lease={Lease}");

        var locks = await CallAsync(HttpStatusCode.OK, HttpMethod.Get, "/api/locks?fresh=false");

        Assert.Contains("comes from local state", locks, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/api/file?path=/owner/a")]
    [InlineData("/api/cluster")]
    [InlineData("/api/series")]
    [InlineData("/metrics")]
    public async Task TokenSession_NodeHasNoData_StaysOpenButReadsNothing(string route)
    {
        await SignInAsync(Token);
        Store.HasJoined = false;

        using var response = await Site.GetAsync(route);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, response.StatusCode);
        Assert.True((await Site.GetSessionAsync()).GetProperty("signedIn").GetBoolean());
    }

    private void FailWrites(DoozerErrorCode error) =>
        Store.OnWrite = _ => Task.FromResult<WriteReply?>(new(error, null, default, 0));

    private void ApplyAtTheNextQuorumRead(string path, string value) => Store.OnRead = (read, _) =>
    {
        if (read.Consistency == ReadConsistency.Linearizable)
        {
            Store.OnRead = null;
            Store.Set(path, value);
        }

        return Task.CompletedTask;
    };

    private async Task<string> CallAsync(HttpStatusCode expected, HttpMethod method, string address, object? body = null)
    {
        using var response = await Site.SendAsync(method, address, body, Bearer(Site.WriteSecret));
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{response.StatusCode}: {text}");
        return text;
    }
}
