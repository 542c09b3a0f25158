using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api.Streams;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The first warnings of a store, the number of the others, and the parts that were not examined.</summary>
internal sealed record WarningsReply(
    long At, IReadOnlyList<StoreWarning> Warnings, int Omitted, IReadOnlyList<string> Unexamined);

/// <summary>Reports the <see cref="StoreWarnings"/> that a caller may see, by this node's clock.</summary>
internal sealed class WarningRoutes(ViewerNode node, ReadBarrier barrier, TimeProvider time)
{
    private const int MaxWarnings = 100;
    private static readonly Glob Jobs = Glob.Parse(StoreWarnings.JobGlob);
    private static readonly Glob Streams = Glob.Parse(StreamSelector.All.Glob);

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/api/warnings", ApiRouting.ReadMethods, ListAsync).WithMetadata(AccessRequirement.ReadFiles);

    private static async IAsyncEnumerable<DoozerEntry> WalkJobsAsync(
        StoreView view, Principal? token, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var work = new SlowWorkLimiter();
        foreach (var step in view.WalkSteps(Jobs))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (step is { } file && token.Shows(file.Path))
            {
                yield return file;
            }
        }
    }

    private async Task ListAsync(HttpContext context)
    {
        var serving = node.Require(context);
        var jobsToken = context.RequireSearch(Jobs);
        var streamsToken = context.RequireSearch(Streams);
        var view = await barrier.ReadLatestAsync(context, serving);
        var scanner = new StreamScanner(view, time.GetUtcNow());
        var warnings = new StoreWarnings(serving.Store.Store, scanner.Now);
        foreach (var provider in await scanner.ReadTotalsAsync(StreamSelector.All, streamsToken, context.RequestAborted))
        {
            warnings.AddProvider(provider.Files, provider.Sum);
        }

        await warnings.AddJobsAsync(WalkJobsAsync(view, jobsToken, context.RequestAborted));
        foreach (var token in TokenAuthorization.CallerOf(context).Token.ListTokens(view))
        {
            warnings.AddToken(token.Name, TokenRoutes.QuotaOf(token));
        }

        var omitted = warnings.OmittedJobs + Math.Max(warnings.Listed.Count - MaxWarnings, 0);
        var reply = new WarningsReply(view.Revision.Value, [.. warnings.Listed.Take(MaxWarnings)], omitted, warnings.Unexamined);
        await TypedResults.Json(reply, ViewerJson.Shapes.WarningsReply).ExecuteAsync(context);
    }
}
