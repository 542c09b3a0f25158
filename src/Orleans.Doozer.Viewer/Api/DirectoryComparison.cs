using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The differences between a path's state and an earlier one, with the rollback that removes them.</summary>
internal sealed class DirectoryComparison
{
    // One batch can hold several transactions of an author, which cannot be told apart.
    private const int BatchChanges = 1000;

    public required string Path { get; init; }

    /// <summary>Gets the revision of the earlier state.</summary>
    public required Revision From { get; init; }

    /// <summary>Gets whether the retained changes start after the requested time.</summary>
    public required bool IsShort { get; init; }

    public required RollbackPlan Plan { get; init; }

    public required IReadOnlyList<DoozerTransaction> Transactions { get; init; }

    /// <summary>Gets the last change of each file that has changed since <see cref="From"/>.</summary>
    public required IReadOnlyDictionary<string, DoozerEvent> LastChanges { get; init; }

    /// <summary>Gets whether the rollback would evict the versions of the earlier state.</summary>
    public required bool Evicts { get; init; }

    /// <summary>Gets the revision before the transaction that <see cref="From"/> divides or seems to divide, or null.</summary>
    public required Revision? BeforeTransaction { get; init; }

    public required TransactionSplits Splits { get; init; }

    /// <inheritdoc cref="RollbackRefusals.RisksUniqueKey"/>
    public required bool RisksUniqueKey { get; init; }

    /// <summary>Gets the <see cref="DeletedSecrets"/>.</summary>
    public required IReadOnlySet<string> Secrets { get; init; }

    /// <summary>Gets a description of each restored setting that has another spelling outside the path.</summary>
    public required IReadOnlyList<string> OtherSpellings { get; init; }

    /// <summary>Compares the files that the caller may read with a revision, or with a time in Unix milliseconds.</summary>
    /// <exception cref="ViewerException">The earlier state is not known.</exception>
    public static async Task<DirectoryComparison> CreateAsync(
        HttpContext context, ServingNode serving, StoreView view, string path, long? revision, long? since)
    {
        if (revision < 1 || revision > view.Revision.Value)
        {
            throw ViewerException.BadRequest($"the revision must be between 1 and {view.Revision}");
        }

        var cancellationToken = context.RequestAborted;
        var (changes, isShort) = await OpenChangesAsync(serving, view, path, revision, since, cancellationToken);
        var token = TokenAuthorization.CallerOf(context).Token;
        var (first, changed) = await CollectAsync(
            serving, path, changes.Where(change => token.Shows(change.Path)), revision, since, cancellationToken);
        var from = first ?? view.Revision;

        // Only the history knows which files were ephemeral. The versions contain no such files.
        var baseline = from >= serving.Store.Status.OldestRevision
            ? await StoreReader.ReadAsync(serving, path, from.Value, cancellationToken)
            : null;
        if (baseline is null)
        {
            AddExpiringFiles(changed, view.Walk(FilesBelow(path)).Where(file => file.Revision > from && token.Shows(file.Path)));
        }

        var plan = RollbackPlan.Create(
            path,
            ToFiles(changed.Keys.Select(view.GetEntry), view),
            ToFiles(changed.Values.Select(static file => file.First.Previous), baseline),
            context.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow());
        var oldest = changed.Values.Select(static file => file.First).MinBy(static change => change.Revision);

        // The files within the path return to a state that they once had, so only the others can take a setting's place.
        var restored = plan.Changes.Where(static change => change.Target is not null).Select(static change => change.Path);
        var spellings = WriteChecks.DescribeOtherSpellings(
            context, view, [.. restored], isIgnored: file => DoozerPath.IsAtOrBelow(file, path));
        var splits = TransactionSplits.Find(serving.Store.History, [path], from);
        var before = splits.BeforeTransaction;
        if (!splits.IsComplete)
        {
            before ??= await GuessBeforeTransactionAsync(serving, path, from, oldest, cancellationToken);
        }

        return new()
        {
            Path = path,
            From = from,
            IsShort = isShort,
            Plan = plan,
            Transactions = plan.ToTransactions(serving.Options.MaxValueBytes),
            LastChanges = changed.ToDictionary(static file => file.Key, static file => file.Value.Last, StringComparer.Ordinal),
            Evicts = baseline is null
                && new StoreVersions(view).WouldEvict(path, from, plan.Changes.Select(static change => change.Path)),
            BeforeTransaction = before,
            Splits = splits,
            RisksUniqueKey = UniqueKeyRisk.Exists(serving.Store.History, view, [path], from),
            Secrets = DeletedSecrets.Find(serving.Store.History, view, [path], from).ToHashSet(StringComparer.Ordinal),
            OtherSpellings = [.. spellings],
        };
    }

    /// <summary>Returns the pattern of the files below a path.</summary>
    public static Glob FilesBelow(string path) => Glob.Parse(DoozerPath.Combine(path, "**"));

    /// <summary>Returns the time of the first change from a revision on, in Unix milliseconds, or null if it has none.</summary>
    public static async Task<long?> FirstTimeAsync(ServingNode serving, Revision oldest, CancellationToken cancellationToken)
    {
        var store = serving.Store;
        var changes = ChangeLog.ReadRangeAsync(
            store, Glob.Everything.Pattern, oldest, store.Current.Revision, skipCompacted: true, cancellationToken);
        return (await changes.FirstOrDefaultAsync(cancellationToken))?.Time?.ToUnixTimeMilliseconds();
    }

    /// <summary>Lists the reasons for which the rollback must be forced.</summary>
    public IEnumerable<string> ListRefusals()
    {
        var refusals = new RollbackRefusals(Path, From, Plan, Transactions.Count, Splits.BeforeTransaction, Splits.CommonParent)
        {
            DeletedSecrets = Secrets,
            IsInHistory = Splits.IsComplete,
            RisksUniqueKey = RisksUniqueKey,
        };
        var listed = refusals.List().Concat(OtherSpellings.Take(RollbackRefusals.NamedFiles));
        return OtherSpellings.Count > RollbackRefusals.NamedFiles
            ? listed.Append($"{OtherSpellings.Count} settings in total are stored under another spelling")
            : listed;
    }

    /// <summary>Follows the transaction of the oldest undone change back, if it starts at or before the revision.</summary>
    private static async Task<Revision?> GuessBeforeTransactionAsync(
        ServingNode serving, string path, Revision from, DoozerEvent? undone, CancellationToken cancellationToken)
    {
        if (undone is null || undone.Revision.Value - from.Value >= DoozerTransaction.MaxParts)
        {
            return null;
        }

        var (newestFirst, _) = await ChangeLog.ReadAsync(
            serving.Store, FilesBelow(path).Pattern, from.Next, BatchChanges, cancellationToken);
        var start = newestFirst.TakeWhile(kept => StampOf(kept).SharesTransactionWith(StampOf(undone))).LastOrDefault();
        return start is null ? null : new(start.Revision.Value - 1);

        static ChangeStamp StampOf(DoozerEvent change) => new(change.Time?.ToUnixTimeMilliseconds() ?? 0, change.Author);
    }

    /// <summary>Chooses the history if it reaches back far enough, and otherwise the versions of a versioned directory.</summary>
    /// <returns>The changes at and below the path in order, and whether they start after the requested time.</returns>
    private static async Task<(IAsyncEnumerable<DoozerEvent> Changes, bool IsShort)> OpenChangesAsync(
        ServingNode serving, StoreView view, string path, long? revision, long? since, CancellationToken cancellationToken)
    {
        var oldest = ChangeLog.CompleteFrom(serving.Store, path);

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
                serving, path, $"revision {revision} is no longer in the history, which starts at revision {oldest}");
        }

        var start = revision is { } last ? new Revision(last).Next : oldest;

        // One pattern for the file and the directory would also match siblings, whose history may have been purged.
        var recent = Read(path).Concat(Read(FilesBelow(path).Pattern)).Where(change => change.Kind != DoozerEventKind.Nop);
        return (recent.OrderBy(static change => change.Revision), isShort);

        IAsyncEnumerable<DoozerEvent> Read(string glob) =>
            ChangeLog.ReadRangeAsync(serving.Store, glob, start, view.Revision, skipCompacted: false, cancellationToken);
    }

    private static void RequireKnown(ServingNode serving, StoreVersions versions, string path, long revision)
    {
        try
        {
            versions.RequireKnown(path, new(revision));
        }
        catch (DoozerTooLateException exception)
        {
            throw StoreReader.TooLate(serving, path, exception.Message);
        }
    }

    /// <summary>Collects each changed file's first and last change.</summary>
    /// <returns>The baseline revision, which is null if nothing changed after the time, and the files.</returns>
    private static async Task<(Revision? From, Dictionary<string, ChangedFile> Files)> CollectAsync(
        ServingNode serving, string path, IAsyncEnumerable<DoozerEvent> changes, long? revision, long? since,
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
                    var first = changed.TryGetValue(change.Path, out var earlier) ? earlier.First : change;
                    changed[change.Path] = new(first, change);
                }
            }
        }
        catch (DoozerTooLateException)
        {
            throw StoreReader.TooLate(serving, path, "the history was compacted during the request; retry");
        }

        return (from, changed);
    }

    private static void AddExpiringFiles(Dictionary<string, ChangedFile> changed, IEnumerable<DoozerEntry> files)
    {
        foreach (var file in files.Where(static file => file.ExpiresAt is not null))
        {
            var change = new DoozerEvent(DoozerEventKind.Set, file.Path, file.Value, file.Revision, Previous: null);
            changed.TryAdd(file.Path, new(change, change));
        }
    }

    private static IEnumerable<RollbackFile> ToFiles(IEnumerable<DoozerEntry?> entries, StoreView? leases) => entries
        .OfType<DoozerEntry>()
        .Select(file => new RollbackFile(file.Path, file.Value, file.Revision, leases?.LeaseOf(file.Path) ?? default));

    private readonly record struct ChangedFile(DoozerEvent First, DoozerEvent Last);
}
