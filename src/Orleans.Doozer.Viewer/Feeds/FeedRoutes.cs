using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>The routes that return one frame of a feed, for scripts and for pages without a WebSocket yet.</summary>
internal sealed class FeedRoutes(ViewerNode node, ReadBarrier barrier, ClusterFeed cluster, LockFeed locks, Series series)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/api/cluster", ApiRouting.ReadMethods, (Delegate)ClusterAsync).WithMetadata(AccessRequirement.Read);
        routes.MapMethods("/api/locks", ApiRouting.ReadMethods, LocksAsync).WithMetadata(AccessRequirement.ReadFeeds);
        routes
            .MapMethods(
                "/api/series", ApiRouting.ReadMethods, () => TypedResults.Json(series.After(0), ViewerJson.Shapes.SeriesFrame))
            .WithMetadata(AccessRequirement.Read);
    }

    private async Task<IResult> LocksAsync(HttpContext context, string? search, bool? problems)
    {
        var serving = node.Require(context);
        var caller = TokenAuthorization.CallerOf(context);
        TokenAuthorization.Require(FeedAccess.Authorize(caller.Token, "locks"));
        var view = await barrier.ReadLatestAsync(context, serving);
        var frame = await locks.ReadAsync(serving, view, new(search, problems == true), askLeader: !ReadBarrier.IsStale(context));
        return TypedResults.Json(frame.For(caller), ViewerJson.Shapes.LocksFrame);
    }

    private async Task<IResult> ClusterAsync(HttpContext context) => TypedResults.Json(
        await cluster.ReadAsync(node.RequireServing(context)), ViewerJson.Shapes.ClusterFrame);
}
