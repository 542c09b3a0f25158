using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Operations.Streams;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>Lists streams and their batches by the rules of <c>doozer streams</c>. Ages depend on this node's clock.</summary>
internal sealed class StreamRoutes(ViewerNode node, ReadBarrier barrier, TimeProvider time)
{
    private const int PageEntries = 100;
    private const int PageEntriesMax = 1000;

    // The events of a batch of 1 MiB are decoded before they are shortened.
    private static readonly ResponseMemory BatchMemory = new(8 << 20);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/api/stream-totals", ApiRouting.ReadMethods, CountAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/streams", ApiRouting.ReadMethods, ListAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/stream", ApiRouting.ReadMethods, ListBatchesAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/batch", ApiRouting.ReadMethods, ShowAsync).WithMetadata(AccessRequirement.ReadFiles, BatchMemory);
    }

    private static bool Matches(StreamReport report, string search) =>
        Contains(report.Stream, search) || Contains(Uri.UnescapeDataString(report.Stream), search)
        || Contains(StreamReplies.ShortNameOf(report.Stream), search)
        || Contains(report.Subscriber, search) || Contains(report.LastError, search)
        || ListLabels(report).Contains(search, StringComparer.OrdinalIgnoreCase);

    // These match only as a whole, because all streams of a provider share the parts of its name.
    private static string?[] ListLabels(StreamReport report) =>
    [
        report.Status, report.Failed > 0 ? "failed" : null, report.Overdue > 0 ? "overdue" : null,
        report.Provider, report.Files.Root[(OrleansFiles.Streams.Length + 1)..],
    ];

    private static bool Contains(string? text, string search) =>
        text?.Contains(search, StringComparison.OrdinalIgnoreCase) == true;

    private async Task<IResult> CountAsync(HttpContext context, string? service, string? provider)
    {
        var (scanner, providers) = await SearchAsync(context, service, provider);
        var reply = StreamReplies.Describe(scanner, providers, TokenAuthorization.CallerOf(context));
        return TypedResults.Json(reply, ViewerJson.Shapes.StreamTotalsReply);
    }

    private async Task<IResult> ListAsync(
        HttpContext context, string? service, string? provider, string? search, bool? problems, int? limit)
    {
        var count = StoreReader.RequireLimit(limit, PageEntries, PageEntriesMax);
        var (scanner, providers) = await SearchAsync(context, service, provider);
        var scan = await scanner.ScanAsync(providers, context.RequestAborted);
        var matching = scan.Streams.FindAll(
            stream => (problems != true || stream.NeedsAttention) && Matches(stream, search ?? ""));
        var reply = new StreamsReply(StreamReplies.Describe(scanner, providers, TokenAuthorization.CallerOf(context)))
        {
            RetryWarning = StreamRepair.WarnOfRetry(scan.Streams.SelectMany(static stream => stream.Batches)) ?? "",
            Count = scan.Streams.Count,
            Problems = scan.Streams.Count(static stream => stream.NeedsAttention),
            Examined = scan.Examined,
            Unexamined = scan.Unexamined,
            Encrypted = scan.Encrypted,
            Matching = matching.Count,
            Streams = [.. matching.Take(count).Select(StreamReplies.Describe)],
        };
        return TypedResults.Json(reply, ViewerJson.Shapes.StreamsReply);
    }

    private async Task<IResult> ListBatchesAsync(
        HttpContext context, string? service, string? provider, string? stream, string? search, bool? problems, int? limit)
    {
        var serving = node.Require(context);
        var selector = StreamParameters.SelectStream(service, provider, stream);
        var files = StoreReader.RequireGlob(selector.Glob);
        context.RequireRead(files);
        var count = StoreReader.RequireLimit(limit, PageEntries, PageEntriesMax);
        var scanner = new StreamScanner(await barrier.ReadLatestAsync(context, serving), time.GetUtcNow());
        var providers = await scanner.ReadTotalsAsync(selector, token: null, context.RequestAborted);
        var scan = await scanner.ScanAsync(providers, context.RequestAborted);
        var report = StreamParameters.Expand(selector, scan.Streams).Find(scan.Streams).SingleOrDefault();
        var matching = (report?.Batches ?? [])
            .Where(batch => problems != true || batch.IsBlocking || batch.IsWaiting || batch.IsFailed || batch.IsOverdue)
            .Where(batch => Contains(batch.Id, search ?? ""))
            .ToList();

        // A long list must not hide the batch that blocks the stream.
        var listed = matching
            .OrderByDescending(static batch => (batch.IsBlocking, batch.IsWaiting, batch.IsFailed, batch.IsOverdue))
            .Take(count)
            .ToList();
        await scanner.AttachPointersAsync(listed, context.RequestAborted);
        var isWritable = TokenAuthorization.CallerOf(context).MayWrite(files);
        var reply = new StreamReply(scanner.View.Revision.Value, scanner.Now.ToUnixTimeMilliseconds(), isWritable)
        {
            RetryWarning = StreamRepair.WarnOfRetry(report?.Batches ?? []) ?? "",
            Stream = report is null ? null : StreamReplies.Describe(report),
            Examined = scan.Examined,
            Unexamined = scan.Unexamined,
            Encrypted = scan.Encrypted,
            Matching = matching.Count,
            Batches = [.. listed.Select(StreamReplies.Describe)],
        };
        return TypedResults.Json(reply, ViewerJson.Shapes.StreamReply);
    }

    private async Task<IResult> ShowAsync(HttpContext context, string? path)
    {
        var serving = node.Require(context);
        var location = StreamParameters.RequireBatch(serving, path);
        context.RequireRead(StreamAccess.GlobOf(location.Files));
        var view = await barrier.ReadLatestAsync(context, serving);
        var scanner = new StreamScanner(view, time.GetUtcNow());
        var streams = scanner.ScanBatch(location);
        var selected = StreamSelector.All.FindBatches(streams).SingleOrDefault() ?? throw StreamParameters.Missing(location);
        var batch = selected.Batch;
        await scanner.AttachPointersAsync([batch], context.RequestAborted);
        var record = batch.Records is [.., var newest] ? view.GetEntry(newest) : null;
        var details = new BatchDetails(selected, view.GetEntry(batch.Path)!, record, StreamScanner.ReadPlain);
        var command = $"doozer streams show {ShellWord.Of(batch.Path)}";
        if (serving.Store.Store != DoozerOptions.DefaultStore)
        {
            command += $" --store {ShellWord.Of(serving.Store.Store)}";
        }

        return TypedResults.Json(StreamReplies.Describe(view.Revision.Value, details, command), ViewerJson.Shapes.BatchReply);
    }

    private async Task<(StreamScanner Scanner, List<ProviderTotals> Providers)> SearchAsync(
        HttpContext context, string? service, string? provider)
    {
        var serving = node.Require(context);
        var selector = StreamParameters.SelectProviders(service, provider);
        var token = context.RequireSearch(StoreReader.RequireGlob(selector.Glob));
        var scanner = new StreamScanner(await barrier.ReadLatestAsync(context, serving), time.GetUtcNow());
        return (scanner, await scanner.ReadTotalsAsync(selector, token, context.RequestAborted));
    }
}
