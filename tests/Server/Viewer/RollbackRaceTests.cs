using System.Net;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

/// <summary>Another client writes after the node has planned a rollback, and before it commits.</summary>
public sealed class RollbackRaceTests : TenantSiteTest
{
    [Theory]
    [InlineData("/own/a", HttpStatusCode.Conflict, "theirs")]
    [InlineData("/own/added", HttpStatusCode.Conflict, "visible")]
    [InlineData("/owner/a", HttpStatusCode.OK, "visible")]
    public async Task Rollback_RacesWithAWrite_SucceedsOnlyWithTheNamedState(string written, HttpStatusCode status, string value)
    {
        var revision = Store.Current.Revision.Value;
        Store.Set("/own/a", "bad");
        Store.OnWrite = _ =>
        {
            Store.OnWrite = null;
            Store.Set(written, "theirs");
            return Task.FromResult<WriteReply?>(null);
        };

        using var response = await Site.SendAsync(
            HttpMethod.Post, "/api/rollback", new { path = "/own", revision }, Bearer(Token));

        Assert.Equal((status, value), (response.StatusCode, Store.Current.GetEntry("/own/a")!.Text));
    }

    [Fact]
    public async Task Rollback_TokenMayNotWriteAFileOfTheLastTransaction_ChangesNothing()
    {
        var revision = Store.Current.Revision.Value;
        Permit(reads: ["/own/**"], writes: ["/own/new/**"]);
        for (var file = 0; file < 64; file++)
        {
            Store.Set($"/own/new/{file}", "x");
        }

        var last = Store.Set("/own/a", "bad");

        using var response = await Site.SendAsync(
            HttpMethod.Post, "/api/rollback", new { path = "/own", revision, force = true }, Bearer(Token));

        Assert.Equal((HttpStatusCode.Forbidden, last), (response.StatusCode, Store.Current.Revision.Value));
    }
}
