using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>Lists the differences in a directory since a revision or a time, which is the first step of a restore.</summary>
internal sealed class CompareRoutes(ViewerNode node, ReadBarrier barrier)
{
    private const int FilesMax = 500;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapMethods("/api/compare", ApiRouting.ReadMethods, CompareAsync).WithMetadata(AccessRequirement.ReadFiles);

    private async Task<IResult> CompareAsync(HttpContext context, string? path, long? revision, long? since, bool? values)
    {
        var serving = node.Require(context);
        var directory = StoreReader.RequirePath(serving, path ?? DoozerPath.Root);
        var files = Glob.Parse(DoozerPath.Combine(directory, "**"));
        context.RequireRead(files);
        if ((revision is null) == (since is null))
        {
            throw ViewerException.BadRequest("specify either revision or since (Unix time in milliseconds)");
        }

        var view = await barrier.ReadLatestAsync(context, serving);
        var oldest = serving.Store.Status.OldestRevision;
        if (revision < oldest.Value - 1)
        {
            throw StoreReader.TooLate(
                serving, $"revision {revision} is no longer in the history, which starts at revision {oldest}");
        }

        var changed = new Dictionary<string, ChangedFile>(StringComparer.Ordinal);
        Revision? baseline = revision is { } wanted ? new Revision(wanted) : null;
        var (from, isShort) = await CollectAsync(serving, files, baseline, since, view, changed, context.RequestAborted);

        // Ephemeral files would never expire if they were restored, and restoring control files would harm the cluster.
        var baselineView = from >= oldest ? await StoreReader.ReadAsync(serving, from.Value, context.RequestAborted) : null;
        var different = changed
            .Where(file => !ControlFiles.Contains(file.Key)
                && view.LeaseOf(file.Key).IsNone
                && baselineView?.LeaseOf(file.Key).IsNone != false)
            .Where(file => !IsSame(file.Value.Was, view.GetEntry(file.Key)))
            .OrderBy(static file => file.Key, StringComparer.Ordinal)
            .ToList();
        var listed = different.Take(FilesMax).Select(file => Describe(file.Value, view.GetEntry(file.Key), values == true));
        return TypedResults.Json(
            new CompareReply(view.Revision.Value, directory, from.Value, different.Count, isShort ? true : null, [.. listed]),
            ViewerJson.Shapes.CompareReply);
    }

    /// <summary>Collects each changed file's state before its first change, and its last change.</summary>
    /// <returns>The baseline revision, and whether the history starts after the requested time.</returns>
    private static async Task<(Revision From, bool IsShort)> CollectAsync(
        ServingNode serving, Glob files, Revision? from, long? since, StoreView view, Dictionary<string, ChangedFile> changed,
        CancellationToken cancellationToken)
    {
        var oldest = serving.Store.Status.OldestRevision;
        Revision? first = from;
        var changes = ChangeLog.ReadRangeAsync(
            serving.Store, files.Pattern, from?.Next ?? oldest, view.Revision, skipCompacted: false, cancellationToken);
        try
        {
            await foreach (var change in changes.Where(static change => change.Kind != DoozerEventKind.Nop))
            {
                // Timestamps can go backward after a clock correction, so every change after the first match is included.
                if (first is not null || change.Time?.ToUnixTimeMilliseconds() > since)
                {
                    first ??= new(change.Revision.Value - 1);
                    var was = changed.TryGetValue(change.Path, out var earlier) ? earlier.Was : change.Previous;
                    changed[change.Path] = new(was, change);
                }
            }
        }
        catch (DoozerTooLateException)
        {
            throw StoreReader.TooLate(serving, "the history was compacted during the request; retry");
        }

        // The start time of the history is known only from its first change, to any file.
        var isShort = since is not null && oldest.Value > 1 && await FirstTimeAsync(serving, oldest, cancellationToken) > since;
        return (first ?? view.Revision, isShort);
    }

    private static async Task<long?> FirstTimeAsync(ServingNode serving, Revision oldest, CancellationToken cancellationToken)
    {
        var store = serving.Store;
        var changes = ChangeLog.ReadRangeAsync(
            store, Glob.Everything.Pattern, oldest, store.Current.Revision, skipCompacted: true, cancellationToken);
        return (await changes.FirstOrDefaultAsync(cancellationToken))?.Time?.ToUnixTimeMilliseconds();
    }

    private static bool IsSame(DoozerEntry? left, DoozerEntry? right) =>
        left is null ? right is null : right is not null && left.Value.Span.SequenceEqual(right.Value.Span);

    private static FileDifference Describe(ChangedFile file, DoozerEntry? now, bool includeValues)
    {
        var (was, last) = file;
        return new(
            last.Path,
            (was, now) switch { (null, _) => "created", (_, null) => "deleted", _ => "changed" },
            was?.Revision.Value, was?.Value.Length, now?.Revision.Value, now?.Value.Length,
            last.Time?.ToUnixTimeMilliseconds(), last.Author, Preview(was), Preview(now));

        ValuePreview? Preview(DoozerEntry? entry) =>
            includeValues && entry is not null ? ValuePreview.Of(entry.Value.Span, ValuePreview.ListBytes) : null;
    }

    private readonly record struct ChangedFile(DoozerEntry? Was, DoozerEvent Last);
}
