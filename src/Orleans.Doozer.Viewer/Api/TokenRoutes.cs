using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The route that reports the permissions, limits and usage of access tokens.</summary>
internal sealed class TokenRoutes(ViewerNode node, ReadBarrier barrier)
{
    public static TokenQuota QuotaOf(TokenUsage token) => new(token.Bytes, token.ProjectedBytes, token.Limits.Quota);

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/api/tokens", ApiRouting.ReadMethods, ListAsync).WithMetadata(AccessRequirement.ReadFiles);

    private async Task ListAsync(HttpContext context)
    {
        var view = await barrier.ReadLatestAsync(context, node.Require(context));
        var caller = TokenAuthorization.CallerOf(context).Token;
        var tokens = caller.ListTokens(view).Select(token => new TokenRow(
            token.Name, token.Bytes, token.Limits.Quota, token.Limits.Rate, FindPermissions(token.Name), QuotaOf(token).Problem));
        await context.Response.WriteAsJsonAsync(
            new TokensReply([.. tokens]), ViewerJson.Shapes.TokensReply, cancellationToken: context.RequestAborted);

        // During a renewal, a token has two entries, and the newer one will remain.
        TokenPermissions? FindPermissions(string name) => AccessEntry.PathsOf(name)
            .Where(path => caller?.AuthorizeRead(path) is null)
            .Select(path => AccessEntry.Parse(Encoding.UTF8.GetString(view.Get(path).Value.Span)))
            .OfType<AccessEntry>()
            .Select(static entry => new TokenPermissions(entry.Reads, entry.Writes, entry.Operates))
            .LastOrDefault();
    }
}
