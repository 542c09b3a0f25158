using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The route that reports the limits and the usage of access tokens, from this node's replica.</summary>
internal sealed class TokenRoutes(ViewerNode node)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/api/tokens", ApiRouting.ReadMethods, ListAsync).WithMetadata(AccessRequirement.ReadFiles);

    private Task ListAsync(HttpContext context)
    {
        var tokens = TokenUsage.List(node.Require(context).Store.Current, TokenAuthorization.CallerOf(context).Token)
            .Select(static token => new TokenRow(token.Name, token.Bytes, token.Limits.Quota, token.Limits.Rate));
        return context.Response.WriteAsJsonAsync(
            new TokensReply([.. tokens]), ViewerJson.Shapes.TokensReply, cancellationToken: context.RequestAborted);
    }
}
