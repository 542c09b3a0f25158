using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>Retries and discards batches by the rules of <c>doozer streams</c>.</summary>
internal sealed class StreamRepairRoutes(ViewerNode node, TimeProvider time)
{
    /// <summary>The number of batches that one request takes, so that it completes within a proxy's timeout.</summary>
    public const int MaxBatches = 5000;

    private const int MaxConflicts = 100;
    private const int MaxSearchedRevisions = 50_000;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPost("/api/batch", RepairBatchAsync).WithMetadata(AccessRequirement.WriteFiles);
        routes.MapPost("/api/stream", RepairStreamAsync).WithMetadata(AccessRequirement.WriteFiles);
        routes.MapPost("/api/streams", RepairAllAsync).WithMetadata(AccessRequirement.WriteFiles);
    }

    private static bool IsRetry(string? command) => command switch
    {
        "retry" => true,
        "discard" => false,
        _ => throw ViewerException.BadRequest("the command must be retry or discard"),
    };

    private static Func<StreamSelector, List<StreamReport>, List<SelectedBatch>> ParseChoice(bool isRetry, string? batches) =>
        (isRetry, batches) switch
        {
            (true, null) or (_, "failed") => static (selector, streams) => selector.FindToRetry(streams),
            (false, null) => static (selector, streams) => selector.FindToDiscard(streams, includesQueued: false),
            (false, "all") => static (selector, streams) => selector.FindToDiscard(streams, includesQueued: true),
            _ => throw ViewerException.BadRequest("the parameter batches must be failed, or all for the command discard"),
        };

    private static async Task<StreamRepair> ApplyAsync(
        HttpContext context, ServingNode serving, StoreView view, List<SelectedBatch> batches, bool isRetry)
    {
        var conflicts = 0;
        var repair = new StreamRepair((path, _) => Task.FromResult(view.GetEntry(path)), CommitAsync);
        try
        {
            if (isRetry)
            {
                await repair.RetryAsync(batches, context.RequestAborted);
            }
            else
            {
                await repair.DiscardAsync(batches, context.RequestAborted);
            }

            return repair;
        }
        catch (ViewerException failure) when (repair.Done.Count > 0)
        {
            throw DescribePartial(failure);
        }
        catch (DoozerException failure) when (repair.Done.Count > 0)
        {
            throw DescribePartial(ViewerException.From(failure.Code, failure.Message));
        }

        async Task<bool> CommitAsync(DoozerTransaction transaction, CancellationToken cancellationToken)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (await StoreWriter.WriteAsync(context, serving, transaction) is not null)
            {
                conflicts = 0;
                return true;
            }

            conflicts++;
            if (conflicts == MaxConflicts)
            {
                throw ViewerException.Conflict(
                    "every attempt had a conflict; check that no file has the name of a queue's directory, and retry");
            }

            view = await serving.Store.ReadAsync(DoozerRead.Linearizable, cancellationToken);
            return false;
        }

        ViewerException DescribePartial(ViewerException failure) => new(
            failure.Status,
            failure.Code,
            $"{repair.Done.Count} of {batches.Count} batches were {(isRetry ? "retried" : "discarded")}, and the next "
            + $"transaction failed: {failure.Message}");
    }

    /// <summary>Names the new ID of a scheduled batch that has just come due. Its move deletes it, and then appends it.</summary>
    private static ViewerException DescribeMissing(ServingNode serving, StreamPath batch)
    {
        List<(Revision Revision, string Path)> changes = [];
        if (batch.Due is not null)
        {
            var history = serving.Store.History;
            var start = Revision.Max(history.Oldest, new(history.Head.Value + 1 - MaxSearchedRevisions));
            history.ReadPaths(start, MaxSearchedRevisions, changes);
        }

        var queued = changes.Zip(changes.Skip(1)).LastOrDefault(pair => pair.First.Path == batch.Batch).Second.Path;
        if (queued is null || StreamPath.TryParse(queued) is not { Due: null } moved || !serving.Store.Current.Stat(queued).Exists)
        {
            return StreamParameters.Missing(batch);
        }

        return ViewerException.Conflict(
            $"the batch has come due, and is now queued as batch {BatchReport.IdOf(moved.Name)}; repeat the command for that one");
    }

    private async Task<IResult> RepairBatchAsync(HttpContext context, string? path, string? command)
    {
        var serving = node.Require(context);
        var location = StreamParameters.RequireBatch(serving, path);
        context.RequireWrite(StreamAccess.GlobOf(location.Files));
        var isRetry = IsRetry(command);
        var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        var scanner = new StreamScanner(view, time.GetUtcNow());
        var streams = scanner.ScanBatch(location);
        if (streams.Count == 0)
        {
            throw DescribeMissing(serving, location);
        }

        var selector = new StreamSelector(Batch: BatchReport.IdOf(location.Name));
        var batches = ParseChoice(isRetry, batches: null)(selector, streams);
        if (batches.Count == 0)
        {
            var state = location.Due is null ? "queued, and the silos repeat its delivery" : "scheduled";
            throw ViewerException.Conflict($"the batch is still {state}; retry it if it fails");
        }

        await scanner.AttachPointersAsync(batches.Select(static each => each.Batch), context.RequestAborted);
        var repair = await ApplyAsync(context, serving, view, batches, isRetry);
        if (repair.Done.Count == 0)
        {
            throw DescribeMissing(serving, location);
        }

        return TypedResults.Json(new(view.Revision.Value, Done: 1, Gone: 0, Remaining: 0), ViewerJson.Shapes.RepairResult);
    }

    private Task<IResult> RepairStreamAsync(
        HttpContext context, string? service, string? provider, string? stream, string? command, string? batches, long? at) =>
        RepairAsync(context, StreamParameters.SelectStream(service, provider, stream), command, batches, at);

    private Task<IResult> RepairAllAsync(
        HttpContext context, string? service, string? provider, string? command, string? batches, long? at) =>
        RepairAsync(context, StreamParameters.SelectProviders(service, provider), command, batches, at);

    private async Task<IResult> RepairAsync(
        HttpContext context, StreamSelector selector, string? command, string? choice, long? at)
    {
        var serving = node.Require(context);
        context.RequireWrite(StoreReader.RequireGlob(selector.Glob));
        var isRetry = IsRetry(command);
        var choose = ParseChoice(isRetry, choice);
        var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        var scanner = new StreamScanner(view, time.GetUtcNow());
        var providers = await scanner.ReadTotalsAsync(selector, token: null, context.RequestAborted);
        var scan = await scanner.ScanAsync(providers, context.RequestAborted);
        var streams = scan.Streams;
        var seen = at ?? view.Revision.Value;
        var chosen = choose(StreamParameters.Expand(selector, streams), streams);
        var batches = chosen.FindAll(selected => selected.Batch.Revision.Value <= seen);

        // The caller may have counted these batches in their earlier place.
        var kept = chosen.Count(
            selected => selected.Batch.Revision.Value > seen && StreamFiles.FindPublication(selected.Batch.Path)?.Value <= seen);
        var taken = batches[..Math.Min(batches.Count, MaxBatches)];
        var repair = await ApplyAsync(context, serving, view, taken, isRetry);
        var result = new RepairResult(
            seen, repair.Done.Count, repair.Gone.Count, batches.Count - taken.Count, kept, scan.Unexamined);
        return TypedResults.Json(result, ViewerJson.Shapes.RepairResult);
    }
}
