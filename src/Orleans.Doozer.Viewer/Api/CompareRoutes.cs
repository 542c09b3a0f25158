using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Lists the differences in a directory since a revision, a time or its deletion. A restore starts with that.</summary>
internal sealed class CompareRoutes(ViewerNode node, ReadBarrier barrier)
{
    private const int FilesMax = 500;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/api/compare", ApiRouting.ReadMethods, CompareAsync).WithMetadata(AccessRequirement.ReadFiles);

    private async Task<IResult> CompareAsync(
        HttpContext context, string? path, long? revision, long? since, bool? deletion, bool? values)
    {
        var serving = node.Require(context);
        var directory = StoreReader.RequirePath(serving, path ?? DoozerPath.Root);
        context.RequireRead(DirectoryComparison.FilesBelow(directory));
        bool[] baselines = [revision is not null, since is not null, deletion == true];
        if (baselines.Count(static isGiven => isGiven) != 1)
        {
            throw ViewerException.BadRequest("specify either revision or since (Unix time in milliseconds) or deletion=true");
        }

        var view = await barrier.ReadLatestAsync(context, serving);
        var isShort = false;
        if (deletion == true)
        {
            var last = await LastDeletion.FindAsync(serving, directory, view.Revision, context.RequestAborted);
            revision = last.Before.Value;
            isShort = last.IsShort;
        }

        var found = await DirectoryComparison.CreateAsync(context, serving, view, directory, revision, since);
        var plan = found.Plan;
        isShort |= found.IsShort;

        // A list that is cut keeps the deletions, which the plan has first, because the other files may depend on them.
        var listed = plan.Changes.Take(FilesMax)
            .OrderBy(static change => change.Path, StringComparer.Ordinal)
            .Select(change => Describe(change, found.LastChanges[change.Path], values == true));
        var reply = new CompareReply(
            view.Revision.Value, directory, found.From.Value, plan.Changes.Count, isShort ? true : null, [.. listed],
            plan.Blocked.Count > 0 ? [.. plan.Blocked.Take(FilesMax).Select(static change => change.Path)] : null,
            found.Evicts ? true : null, plan.SkipsMembership ? true : null, plan.SkipsStreams ? true : null,
            found.BeforeTransaction?.Value, found.BeforeTransaction != found.Splits.BeforeTransaction ? true : null,
            [.. found.ListRefusals()],
            context.MayWrite(plan.Changes.Select(static change => change.Path)));
        return TypedResults.Json(reply, ViewerJson.Shapes.CompareReply);
    }

    private static FileDifference Describe(RollbackChange change, DoozerEvent last, bool includeValues)
    {
        var (path, now, was) = change;
        return new(
            path,
            (was, now) switch { (null, _) => "created", (_, null) => "deleted", _ => "changed" },
            was?.Revision.Value, was?.Value.Length, now?.Revision.Value, now?.Value.Length,
            last.Time?.ToUnixTimeMilliseconds(), last.Author, Preview(was), Preview(now));

        ValueInfo? Preview(RollbackFile? file) =>
            includeValues && file is not null ? ValueInfo.Of(ValuePreview.Of(file.Value.Span, ValuePreview.ListBytes)) : null;
    }
}
