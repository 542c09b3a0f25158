using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Net.Http.Headers;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Space;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The routes that read directories and files, at the latest or at a given revision.</summary>
internal sealed class ReadRoutes(ViewerNode node, ReadBarrier barrier)
{
    private const int PageEntries = 200;
    private const int PageEntriesMax = 1000;

    // Longer previews shorten the page, so that it stays within ResponseMemory.Page.
    private const int PagePreviewBytes = PageEntriesMax * ValuePreview.ListBytes;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/api/tree", ApiRouting.ReadMethods, ListAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/find", ApiRouting.ReadMethods, FindAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/filter", ApiRouting.ReadMethods, TranslateFilter).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/space", ApiRouting.ReadMethods, MeasureAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/file", ApiRouting.ReadMethods, GetAsync)
            .WithMetadata(AccessRequirement.ReadFiles, ResponseMemory.ReservedByRoute);
        routes.MapMethods("/api/raw", ApiRouting.ReadMethods, GetRawAsync)
            .WithMetadata(AccessRequirement.ReadFiles, ResponseMemory.ReservedByRoute);
    }

    private async Task<IResult> ListAsync(
        HttpContext context, string? path, string? after, int? offset, int? limit, long? revision, bool? values)
    {
        var serving = node.Require(context);
        var directory = StoreReader.RequirePath(serving, path ?? DoozerPath.Root);
        context.RequireList(directory);
        var view = await ReadAsync(context, serving, directory, revision);
        var count = StoreReader.RequireLimit(limit, PageEntries, PageEntriesMax);
        if (offset < 0 || (offset is not null && after is not null))
        {
            throw ViewerException.BadRequest("the offset must be 0 or more, and cannot be used together with after");
        }

        var reader = new DirectoryReader(view, TokenAuthorization.CallerOf(context).Token, values == true);
        return TypedResults.Json(reader.List(directory, after, offset ?? 0, count), ViewerJson.Shapes.TreeReply);
    }

    private static IResult TranslateFilter(string? text) => Results.Json(PathFilter.Of(text), ViewerJson.Shapes.PathFilter);

    private async Task<IResult> FindAsync(
        HttpContext context, string? glob, string? after, int? limit, long? revision, bool? values, int? valueBytes,
        bool? ignoreCase, string? text)
    {
        var serving = node.Require(context);
        var pattern = PathSearch.Parse(glob, ignoreCase, text);
        var token = context.RequireSearch(pattern.Candidates);
        var view = await ReadAsync(context, serving, pattern.Candidates.Scope, revision);
        var count = StoreReader.RequireLimit(limit, PageEntries, PageEntriesMax);
        if (valueBytes is < 1 or > ValuePreview.FileBytes)
        {
            throw ViewerException.BadRequest($"valueBytes must be between 1 and {ValuePreview.FileBytes}");
        }

        var previewBytes = values == true ? valueBytes ?? ValuePreview.ListBytes : 0;
        var reply = await SearchAsync(view, pattern, token, after, count, previewBytes, context.RequestAborted);
        return TypedResults.Json(reply, ViewerJson.Shapes.FindReply);
    }

    private static async Task<FindReply> SearchAsync(
        StoreView view, PathSearch search, Principal? token, string? after, int limit, int previewBytes,
        CancellationToken cancellationToken)
    {
        var files = new List<FoundFile>();
        var includeValues = previewBytes > 0;
        var pageBytes = 0;
        var more = false;
        using var work = new SlowWorkLimiter();
        foreach (var step in view.WalkSteps(search.Candidates, after))
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (step is not { } file || !search.Selects(file.Path) || !token.Shows(file.Path))
            {
                continue;
            }

            pageBytes += Math.Min(file.Value.Length, previewBytes);
            if (files.Count == limit || pageBytes > PagePreviewBytes)
            {
                more = true;
                break;
            }

            ValuePreview? value = includeValues ? ValuePreview.Of(file.Value.Span, previewBytes) : null;
            var described = includeValues ? file : null;
            files.Add(new(
                file.Path, file.Revision.Value, file.Value.Length, value?.Encoding, value?.Value, value?.Truncated,
                described?.Time?.ToUnixTimeMilliseconds(), described?.Author, described?.ExpiresAt?.ToUnixTimeMilliseconds()));
        }

        return new(view.Revision.Value, search.Pattern, more, more ? files[^1].Path : null, files);
    }

    private async Task<IResult> MeasureAsync(HttpContext context, string? path, int? limit, long? revision)
    {
        var serving = node.Require(context);

        // 'doozer du' prints a directory with a trailing slash.
        var target = StoreReader.RequireGlob(path is [_, .., '/'] ? path[..^1] : path ?? DoozerPath.Root);
        var count = StoreReader.RequireLimit(limit, SpaceScan.DefaultGroups, SpaceScan.MaxGroups);
        var scan = new SpaceScan(target, TokenAuthorization.CallerOf(context).Token);
        TokenAuthorization.Require(scan.Authorize());
        var view = await ReadAsync(context, serving, target.Scope, revision);
        var answer = await scan.RunAsync(view, count, context.RequestAborted);
        return TypedResults.Json(SpaceDocument.Of(target.Pattern, view.Revision.Value, answer), ViewerJson.Shapes.SpaceDocument);
    }

    private async Task<IResult> GetAsync(HttpContext context, string? path, long? revision)
    {
        var (file, at, lease) = await ReadFileAsync(context, path, revision);
        await TransferLimiter.ReserveAsync(context, new(ValuePreview.MemoryOf(file.Value.Length, ValuePreview.FileBytes)));
        var reply = StoreReader.Describe(file, at, lease) with { Writable = context.MayWrite([file.Path]) };
        return TypedResults.Json(reply, ViewerJson.Shapes.FileInfoReply);
    }

    private async Task<IResult> GetRawAsync(HttpContext context, string? path, long? revision)
    {
        var (file, _, _) = await ReadFileAsync(context, path, revision);
        await TransferLimiter.ReserveAsync(context, new(0, file.Value));
        context.Response.Headers.ContentSecurityPolicy = "sandbox; default-src 'none'";
        context.Response.Headers["Doozer-Revision"] = $"{file.Revision}";
        return Results.Bytes(
            file.Value, "application/octet-stream", file.Path[(file.Path.LastIndexOf('/') + 1)..], enableRangeProcessing: true,
            entityTag: new EntityTagHeaderValue($"\"{file.Revision}\""));
    }

    private async Task<StoreView> ReadAsync(HttpContext context, ServingNode serving, string scope, long? revision)
    {
        if (revision is not { } wanted)
        {
            return await barrier.ReadLatestAsync(context, serving);
        }

        await barrier.WaitForRevisionAsync(context, serving, wanted);
        return await StoreReader.ReadAsync(serving, scope, wanted, context.RequestAborted);
    }

    private async Task<(DoozerEntry File, long At, LeaseId Lease)> ReadFileAsync(
        HttpContext context, string? path, long? revision)
    {
        var serving = node.Require(context);
        var name = StoreReader.RequirePath(serving, path);
        context.RequireRead(name);
        if (revision is { } wanted)
        {
            await barrier.WaitForRevisionAsync(context, serving, wanted);
            var (file, lease) = await StoreReader.FindStateAsync(serving, name, wanted, context.RequestAborted);
            return (file ?? throw NoFile(wanted, name), wanted, lease);
        }

        var view = await barrier.ReadLatestAsync(context, serving);
        return (view.GetEntry(name) ?? throw NoFile(view.Revision.Value, name), view.Revision.Value, view.LeaseOf(name));
    }

    private static ViewerException NoFile(long revision, string path) =>
        ViewerException.NotFound($"the file {path} does not exist at revision {revision}");
}
