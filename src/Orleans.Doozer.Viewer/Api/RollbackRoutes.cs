using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Returns a directory to an earlier state by the rules of <c>doozer rollback</c>, or reports a conflict.</summary>
internal sealed class RollbackRoutes(ViewerNode node)
{
    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapPost("/api/rollback", (Delegate)RollBackAsync)
            .WithMetadata(AccessRequirement.WriteFiles, StrictInput.ReadsBody);

    private async Task<IResult> RollBackAsync(HttpContext context)
    {
        var serving = node.Require(context);
        var body = await ViewerJson.ReadAsync(context.Request, ViewerJson.Shapes.RollbackBody);
        var path = StoreReader.RequirePath(serving, body.Path);
        context.RequireRead(DirectoryComparison.FilesBelow(path));
        if (DoozerPath.IsAtOrBelow(path, ControlPaths.Root))
        {
            throw ViewerException.BadRequest("files below /ctl are reserved for the cluster, and cannot be restored");
        }

        var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        var rollback = await DirectoryComparison.CreateAsync(context, serving, view, path, body.Revision, since: null);
        RequireAllowed(context, rollback, body);
        var written = await CommitAsync(context, serving, rollback);
        var last = written.DefaultIfEmpty(view.Revision.Value).Max();
        if (last - view.Revision.Value > written.Count)
        {
            await RequireUndisturbedAsync(context, serving, path, view.Revision, written);
        }

        if (rollback.RisksUniqueKey)
        {
            await StoreWriter.MarkRepairAsync(context, serving, rollback.Plan.Changes);
        }

        return TypedResults.Json(new WriteResult(last), ViewerJson.Shapes.WriteResult);
    }

    private static void RequireAllowed(HttpContext context, DirectoryComparison rollback, RollbackBody body)
    {
        // A denial must not come after the first transaction.
        var token = TokenAuthorization.CallerOf(context).Token;
        foreach (var transaction in rollback.Transactions)
        {
            TokenAuthorization.Require(token?.Authorize(transaction, []));
        }

        var unseen = rollback.Plan.Changes.Concat(rollback.Plan.Blocked)
            .Select(static change => change.Path)
            .Where(path => rollback.LastChanges[path].Revision.Value > body.At)
            .ToList();
        if (unseen.Count > 0)
        {
            throw ViewerException.Conflict(
                $"nothing was restored: another client changed {RollbackRefusals.Name(unseen)} after the comparison; "
                + "compare again");
        }

        if (rollback is { Evicts: true, Transactions.Count: > 1 })
        {
            throw ViewerException.BadRequest(
                "nothing was restored: the first transactions would evict versions, so an interrupted restore could not be "
                + "repeated; use 'doozer rollback', which keeps a copy of them");
        }

        if (body.Force != true && rollback.ListRefusals().ToList() is [_, ..] refusals)
        {
            throw ViewerException.NeedsForce(refusals);
        }
    }

    /// <returns>The revisions of the rollback's own changes.</returns>
    private static async Task<HashSet<long>> CommitAsync(HttpContext context, ServingNode serving, DirectoryComparison rollback)
    {
        var written = new HashSet<long>();
        try
        {
            foreach (var transaction in rollback.Transactions)
            {
                var last = await StoreWriter.WriteAsync(context, serving, transaction)
                    ?? throw ViewerException.Conflict("another client changed a file during the restore; compare again");
                written.UnionWith(transaction.Then.Select((_, back) => last - back));
            }
        }
        catch (ViewerException failure) when (written.Count > 0)
        {
            throw new ViewerException(
                failure.Status,
                failure.Code,
                $"{written.Count} of {rollback.Plan.Changes.Count} files were restored, and the next transaction failed: "
                + failure.Message);
        }

        return written;
    }

    /// <summary>
    /// Looks for changes between the plan and its last write. A transaction can compare only the files that it names, so it does
    /// not notice them.
    /// </summary>
    private static async Task RequireUndisturbedAsync(
        HttpContext context, ServingNode serving, string path, Revision planned, HashSet<long> written)
    {
        var last = written.Max();
        DirectoryComparison since;
        try
        {
            var view = await serving.Store.ReadAsync(DoozerRead.AtLeast(new(last)), context.RequestAborted);
            since = await DirectoryComparison.CreateAsync(context, serving, view, path, planned.Value, since: null);
        }
        catch (Exception failure) when (failure is ViewerException or DoozerException)
        {
            throw ViewerException.Conflict(
                $"the files were restored in revision {last}, but it is unknown whether another client changed the directory "
                + $"meanwhile: {failure.Message}; compare again");
        }

        var disturbed = since.Plan.Changes
            .Select(change => since.LastChanges[change.Path])
            .Where(change => change.Revision.Value < last && !written.Contains(change.Revision.Value))
            .Select(static change => change.Path)
            .ToList();
        if (disturbed.Count > 0)
        {
            throw ViewerException.Conflict(
                $"the files were restored in revision {last}, but another client changed {RollbackRefusals.Name(disturbed)} "
                + "meanwhile; compare again");
        }
    }
}
