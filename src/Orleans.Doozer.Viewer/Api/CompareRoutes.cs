using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Rollback;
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
        context.RequireRead(Glob.Parse(DoozerPath.Combine(directory, "**")));
        if ((revision is null) == (since is null))
        {
            throw ViewerException.BadRequest("specify either revision or since (Unix time in milliseconds)");
        }

        var view = await barrier.ReadLatestAsync(context, serving);
        var (changes, isShort) = await OpenChangesAsync(serving, view, directory, revision, since, context.RequestAborted);
        var token = TokenAuthorization.CallerOf(context).Token;
        var (first, changed) = await CollectAsync(
            serving, changes.Where(change => token.Shows(change.Path)), revision, since, context.RequestAborted);
        var from = first ?? view.Revision;

        // Only the history knows which files were ephemeral. The versions contain no such files.
        var baseline = from >= serving.Store.Status.OldestRevision
            ? await StoreReader.ReadAsync(serving, directory, from.Value, context.RequestAborted)
            : null;
        var plan = RollbackPlan.Create(
            directory,
            ToFiles(changed.Keys.Select(view.GetEntry), view), ToFiles(changed.Values.Select(static file => file.Was), baseline));

        // A list that is cut keeps the deletions, which the plan has first, because the other files may depend on them.
        var listed = plan.Changes.Take(FilesMax)
            .OrderBy(static change => change.Path, StringComparer.Ordinal)
            .Select(change => Describe(change, changed[change.Path].Last, values == true));
        var evicts = baseline is null
            && new StoreVersions(view).WouldEvict(directory, from, plan.Changes.Take(FilesMax).Select(change => change.Path));
        var reply = new CompareReply(
            view.Revision.Value, directory, from.Value, plan.Changes.Count, isShort ? true : null, [.. listed],
            plan.Blocked.Count > 0 ? [.. plan.Blocked.Take(FilesMax).Select(static change => change.Path)] : null,
            evicts ? true : null, plan.SkipsMembership ? true : null, plan.SkipsStreams ? true : null);
        return TypedResults.Json(reply, ViewerJson.Shapes.CompareReply);
    }

    /// <summary>Chooses the history if it reaches back far enough, and otherwise the versions of a versioned directory.</summary>
    /// <returns>The changes at and below the path in order, and whether they start after the requested time.</returns>
    private static async Task<(IAsyncEnumerable<DoozerEvent> Changes, bool IsShort)> OpenChangesAsync(
        ServingNode serving, StoreView view, string path, long? revision, long? since, CancellationToken cancellationToken)
    {
        var oldest = serving.Store.Status.OldestRevision;

        // The start time of the history is known only from its first change, to any file.
        var isShort = since is null
            ? revision < oldest.Value - 1
            : oldest.Value > 1 && await FirstTimeAsync(serving, oldest, cancellationToken) > since;
        var versions = new StoreVersions(view);
        if (isShort && versions.Covers(path))
        {
            if (revision is { } wanted)
            {
                RequireKnown(serving, versions, path, wanted);
            }

            var kept = versions.ChangesIn(path).OrderBy(static change => change.Revision).ToAsyncEnumerable();
            return (kept, since is { } time && !versions.IsCompleteSince(path, time));
        }

        if (isShort && since is null)
        {
            throw StoreReader.TooLate(
                serving, $"revision {revision} is no longer in the history, which starts at revision {oldest}");
        }

        var start = revision is { } last ? new Revision(last).Next : oldest;
        var recent = ChangeLog.ReadRangeAsync(
            serving.Store, $"{path}**", start, view.Revision, skipCompacted: false, cancellationToken);
        return (recent.Where(change => change.Kind != DoozerEventKind.Nop && DoozerPath.IsAtOrBelow(change.Path, path)), isShort);
    }

    private static void RequireKnown(ServingNode serving, StoreVersions versions, string path, long revision)
    {
        try
        {
            versions.RequireKnown(path, new(revision));
        }
        catch (DoozerTooLateException exception)
        {
            throw StoreReader.TooLate(serving, exception.Message);
        }
    }

    /// <summary>Collects each changed file's state before its first change, and its last change.</summary>
    /// <returns>The baseline revision, which is null if nothing changed after the time, and the files.</returns>
    private static async Task<(Revision? From, Dictionary<string, ChangedFile> Files)> CollectAsync(
        ServingNode serving, IAsyncEnumerable<DoozerEvent> changes, long? revision, long? since,
        CancellationToken cancellationToken)
    {
        var changed = new Dictionary<string, ChangedFile>(StringComparer.Ordinal);
        Revision? from = revision is { } wanted ? new Revision(wanted) : null;
        try
        {
            await foreach (var change in changes.WithCancellation(cancellationToken))
            {
                // Timestamps can go backward after a clock correction, so every change after the first match is included.
                if (from is null ? change.Time?.ToUnixTimeMilliseconds() > since : change.Revision > from.Value)
                {
                    from ??= new(change.Revision.Value - 1);
                    var was = changed.TryGetValue(change.Path, out var earlier) ? earlier.Was : change.Previous;
                    changed[change.Path] = new(was, change);
                }
            }
        }
        catch (DoozerTooLateException)
        {
            throw StoreReader.TooLate(serving, "the history was compacted during the request; retry");
        }

        return (from, changed);
    }

    private static async Task<long?> FirstTimeAsync(ServingNode serving, Revision oldest, CancellationToken cancellationToken)
    {
        var store = serving.Store;
        var changes = ChangeLog.ReadRangeAsync(
            store, Glob.Everything.Pattern, oldest, store.Current.Revision, skipCompacted: true, cancellationToken);
        return (await changes.FirstOrDefaultAsync(cancellationToken))?.Time?.ToUnixTimeMilliseconds();
    }

    private static IEnumerable<RollbackFile> ToFiles(IEnumerable<DoozerEntry?> entries, StoreView? leases) => entries
        .OfType<DoozerEntry>()
        .Select(file => new RollbackFile(file.Path, file.Value, file.Revision, leases?.LeaseOf(file.Path).IsNone == false));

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

    private readonly record struct ChangedFile(DoozerEntry? Was, DoozerEvent Last);
}
