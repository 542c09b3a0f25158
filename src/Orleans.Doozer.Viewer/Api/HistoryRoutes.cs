using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The routes that read the history of one file or of many.</summary>
internal sealed class HistoryRoutes(
    ViewerNode node, ReadBarrier barrier, RecentChanges changes, TokenAuthenticator tokens, TimeProvider time)
{
    private const int VersionsPage = 50;
    private const int VersionsMax = 200;
    private const int EventsPage = 200;
    private const int EventsMax = 1000;
    private const int BytesMax = 4 << 20;
    private const int WaitMax = 60;
    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(5);

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapMethods("/api/history", ApiRouting.ReadMethods, HistoryAsync)
            .WithMetadata(AccessRequirement.ReadFiles, new ResponseMemory(BytesMax));
        routes.MapMethods("/api/events", ApiRouting.ReadMethods, EventsAsync)
            .WithMetadata(AccessRequirement.ReadFiles, ResponseMemory.ReservedByRoute);
        routes.MapMethods("/api/changes", ApiRouting.ReadMethods, ChangesAsync).WithMetadata(AccessRequirement.ReadFiles);
        routes.MapMethods("/api/log", ApiRouting.ReadMethods, LogAsync).WithMetadata(AccessRequirement.ReadFiles);
    }

    private async Task<IResult> HistoryAsync(HttpContext context, string? path, int? limit, long? before)
    {
        var serving = node.Require(context);
        var file = StoreReader.RequirePath(serving, path);
        context.RequireRead(file);
        var count = StoreReader.RequireLimit(limit, VersionsPage, VersionsMax);
        var view = await barrier.ReadLatestAsync(context, serving);
        var found = await ScanAsync(serving, view, file, before ?? long.MaxValue, count, context.RequestAborted);
        return TypedResults.Json(found, ViewerJson.Shapes.HistoryReply);
    }

    private static async Task<HistoryReply> ScanAsync(
        ServingNode serving, StoreView view, string path, long before, int limit, CancellationToken cancellationToken)
    {
        var oldest = ChangeLog.CompleteFrom(serving.Store, path);
        var end = new Revision(Math.Min(before, view.Revision.Next.Value));
        var (changes, more) = await ChangeLog.ReadAsync(serving.Store, path, end, limit, cancellationToken);
        DoozerEntry? first = null;
        if (!more)
        {
            first = changes.Count > 0 ? changes[^1].Previous : view.GetEntry(path);
        }

        var beforeHistory = first?.Revision.Value < before ? first : null;
        bool? isVersioned = new StoreVersions(view).Covers(path) ? true : null;
        return new(view.Revision.Value, path, oldest.Value, more, Describe(changes, beforeHistory), isVersioned);
    }

    private static List<FileVersion> Describe(IEnumerable<DoozerEvent> newestFirst, DoozerEntry? beforeHistory)
    {
        var versions = new List<FileVersion>();
        var budget = BytesMax;
        foreach (var change in newestFirst)
        {
            var timeMs = change.Time?.ToUnixTimeMilliseconds();
            versions.Add(change.Kind == DoozerEventKind.Delete
                ? new(change.Revision.Value, "delete", Time: timeMs, Author: change.Author)
                : Describe(change.Revision, change.Value.Span, ref budget) with { Time = timeMs, Author = change.Author });
        }

        if (beforeHistory is { } file)
        {
            versions.Add(Describe(file.Revision, file.Value.Span, ref budget) with
            {
                BeforeHistory = true,
                Time = file.Time?.ToUnixTimeMilliseconds(),
                Author = file.Author,
            });
        }

        return versions;
    }

    private static FileVersion Describe(Revision revision, ReadOnlySpan<byte> bytes, ref int budget)
    {
        var value = ValuePreview.Of(bytes, Math.Min(bytes.Length, ValuePreview.FileBytes) <= budget ? ValuePreview.FileBytes : 0);
        budget -= value.Value.Length;
        return new(revision.Value, "set", value.Length, value.Encoding, value.Value, value.Truncated);
    }

    private async Task<IResult> ChangesAsync(HttpContext context, string? glob, int? limit)
    {
        var serving = node.Require(context);
        var count = StoreReader.RequireLimit(limit, RecentChanges.DefaultLimit, RecentChanges.MaxLimit);
        var files = glob is null ? null : StoreReader.RequireGlob(glob);
        var token = context.RequireSearch(files ?? Glob.Everything);
        var view = await barrier.ReadLatestAsync(context, serving);
        var atLeast = ReadBarrier.IsStale(context) ? default : view.Revision;
        var reply = await changes.ReadAsync(serving, files, token, count, atLeast, view.Revision, context.RequestAborted);
        return TypedResults.Json(reply, ViewerJson.Shapes.ChangesReply);
    }

    private async Task<IResult> LogAsync(HttpContext context, string? path, int? limit, long? before)
    {
        var serving = node.Require(context);
        var files = Glob.Parse(DoozerPath.Combine(StoreReader.RequirePath(serving, path), "**"));
        context.RequireRead(files);
        var count = StoreReader.RequireLimit(limit, VersionsPage, VersionsMax);
        var view = await barrier.ReadLatestAsync(context, serving);
        var end = new Revision(Math.Min(before ?? long.MaxValue, view.Revision.Next.Value));
        var (found, _) = await ChangeLog.ReadAsync(serving.Store, files.Pattern, end, count, context.RequestAborted);
        var budget = BytesMax;
        var events = found.Select(change => EventWriter.Describe(change, ref budget)).ToList();
        var reply = new ChangesReply(view.Revision.Value, serving.Store.Status.OldestRevision.Value, events);
        return TypedResults.Json(reply, ViewerJson.Shapes.ChangesReply);
    }

    private async Task<IResult> EventsAsync(
        HttpContext context, string? glob, long? from, int? limit, double? wait, bool? newest, bool? ignoreCase, string? text)
    {
        var serving = node.Require(context);
        if (text is null)
        {
            glob ??= Glob.Everything.Pattern;
        }

        var search = PathSearch.Parse(glob, ignoreCase, text);
        var pattern = search.Candidates;
        var limitedTo = context.RequireSearch(pattern);
        var count = StoreReader.RequireLimit(limit, EventsPage, EventsMax);
        var timeout = wait is null or (>= 0 and <= WaitMax)
            ? TimeSpan.FromSeconds(wait ?? 0)
            : throw ViewerException.BadRequest($"wait must be between 0 and {WaitMax} seconds");
        if (newest == true && wait is not null)
        {
            throw ViewerException.BadRequest("newest cannot be used together with wait; wait from the reply's next instead");
        }

        var at = (await barrier.ReadLatestAsync(context, serving)).Revision;
        var oldest = ChangeLog.CompleteFrom(serving.Store, pattern.Scope);
        var defaultFrom = wait is null ? oldest : at.Next;
        var first = from is { } wanted ? new Revision(Math.Max(wanted, 1)) : defaultFrom;
        WatchReply reply;
        if (newest == true)
        {
            (var found, first) = await RecentChanges.ReadNewestAsync(
                serving, search, limitedTo, count, Revision.Max(first, oldest), at, context.RequestAborted);
            reply = new(default, found, Revision.Max(first, at.Next));
        }
        else
        {
            reply = await WaitAsync(context, serving, search, first, timeout, count);
        }

        if (TokenAuthorization.CallerOf(context) is { Token: not null, Secret: { } token } caller)
        {
            // The token may have been revoked meanwhile. The local state is at least as new as every event in the reply.
            var rights = tokens.Find(token, serving.Store.Current)
                ?? throw ViewerException.Forbidden("token", AccessToken.Unknown);
            context.Features.Set(caller with { Token = rights });
            limitedTo = context.RequireSearch(pattern);
        }

        var memory = reply.Events.Sum(static change => ValuePreview.MemoryOf(change.Value.Length, ValuePreview.EventBytes));
        await TransferLimiter.ReserveAsync(context, new(memory));
        var budget = BytesMax;
        var events = reply.Events
            .Where(change => search.Selects(change.Path) && limitedTo.Shows(change.Path))
            .Select(change => EventWriter.Describe(change, ref budget))
            .ToList();
        var last = reply.Events.Length > 0 ? Revision.Max(at, reply.Events[^1].Revision) : at;
        return TypedResults.Json(
            new EventsReply(last.Value, oldest.Value, first.Value, reply.Next.Value, events), ViewerJson.Shapes.EventsReply);
    }

    /// <summary>Long-polls for the next changes. It returns as soon as there is one, or when the timeout expires.</summary>
    private async Task<WatchReply> WaitAsync(
        HttpContext context, ServingNode serving, PathSearch search, Revision from, TimeSpan timeout, int limit)
    {
        var owner = new WatchOwner(TokenAuthorization.CallerOf(context).Token?.Token);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, serving.Stopped);
        var started = time.GetTimestamp();
        while (true)
        {
            var left = timeout - time.GetElapsedTime(started);
            var wait = TimeSpan.FromTicks(Math.Clamp(left.Ticks, 0, ConfirmationInterval.Ticks));
            var reply = await ReadAsync(serving, owner, new(search.Candidates.Pattern, from, wait, limit), linked.Token);
            if (reply.Events.Any(change => search.Selects(change.Path)) || left <= TimeSpan.Zero)
            {
                return reply;
            }

            // A node that was partitioned meanwhile sees no changes either, so only a quorum can tell that there were none.
            await ReadBarrier.ConfirmAsync(context, serving);
            from = reply.Next;
        }
    }

    private static async Task<WatchReply> ReadAsync(
        ServingNode serving, WatchOwner owner, WatchRequest request, CancellationToken cancellationToken)
    {
        var reply = await serving.Store.WatchAsync(owner, request, cancellationToken);
        return reply.Status.Error switch
        {
            DoozerErrorCode.None => reply,
            DoozerErrorCode.TooLate => throw StoreReader.TooLate(
                serving, Glob.Parse(request.Glob).Scope, reply.Status.Detail ?? "the revision is no longer in the history"),
            var error => throw ViewerException.From(error, reply.Status.Detail),
        };
    }
}
