using System.Text.Json;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Reads the holders and waiters of locks from the store's files (<see cref="LockFile"/>). It lists a bounded number of
/// them and only counts the rest.</summary>
internal sealed class LockReader(StoreView view)
{
    private const int LocksMax = 100;
    private const int EntriesMax = 10;
    private const int CountedMax = 10_000;
    private const int TextMax = 256;
    private const string Elections = LockQueueFiles.EscapedElectionPrefix;

    /// <summary>Returns the totals and the first matching locks: those with the most waiters first, then by name.</summary>
    public (int Count, int Unexamined, int Waiting, int Contended, int Matching, IReadOnlyList<LockInfo> Shown) Read(
        LockFilter filter)
    {
        var queues = ListQueues(LockFile.Locks).Concat(ListQueues(LockFile.Semaphores)).ToList();
        var matching = queues.FindAll(queue => Matches(queue, filter));
        var shown = matching
            .OrderByDescending(queue => queue.Waiting ?? 0)
            .ThenBy(queue => queue.Path, StringComparer.Ordinal)
            .Take(LocksMax)
            .ToList();

        // A search shows more of each queue, but no more entries in total than a full page has.
        var entries = filter.Search is null ? EntriesMax : LocksMax * EntriesMax / Math.Max(1, shown.Count);
        var others = new[] { LockFile.Locks, LockFile.Semaphores }
            .Sum(directory => Math.Max(0, CountNames(directory) - CountedMax));
        var waiting = queues.Sum(queue => queue.Waiting ?? 0);
        var contended = queues.Count(queue => queue.Waiting > 0);
        return (queues.Count + others, others, waiting, contended, matching.Count, [.. shown.Select(queue => Describe(queue, entries))]);
    }

    private bool Matches(Queue queue, LockFilter filter)
    {
        if (filter.Search is { } text && !DoozerPath.Unescape(queue.Directory).Contains(text, StringComparison.OrdinalIgnoreCase))
        {
            return false;
        }

        return !filter.OnlyProblems || queue.Waiting > 0 || ListEntries(queue, EntriesMax).Any(file => view.LeaseOf(file.Path).IsNone);
    }

    private IEnumerable<DoozerEntry> ListEntries(Queue queue, int limit)
    {
        var shared = queue.Waiting is null ? [] : ListFirst(LockQueueFiles.SharedBelow(queue.Path), limit);
        return ListFirst(queue.Path, limit).Concat(shared).Select(path => view.GetEntry(path)).OfType<DoozerEntry>();
    }

    private IEnumerable<Queue> ListQueues(string directory) => view.List(directory, null, CountedMax).Names
        .Select(name => Count(DoozerPath.Combine(directory, name), isSemaphore: directory == LockFile.Semaphores))
        .Where(queue => queue.Count > 0);

    private Queue Count(string path, bool isSemaphore)
    {
        var shared = isSemaphore ? 0 : CountNames(LockQueueFiles.SharedBelow(path));
        var own = CountNames(path) - (shared > 0 ? 1 : 0);
        if (isSemaphore)
        {
            // Only a semaphore's clients know its capacity, so holders and waiters cannot be distinguished.
            return new(path, own, null);
        }

        var firstOwn = own > 0 ? view.List(path, null, 1).Names[0] : null;
        var sharing = shared == 0 || firstOwn is null ? shared
            : view.ListBefore(LockQueueFiles.SharedBelow(path), firstOwn, int.MaxValue).Count;
        return new(path, own + shared, own + shared - Math.Max(sharing, 1));
    }

    private int CountNames(string path) => view.Stat(path) is { IsDirectory: true } directory ? directory.Length : 0;

    private LockInfo Describe(Queue queue, int entries)
    {
        var directory = queue.Directory;
        var isElection = queue.Waiting is not null && directory.StartsWith(Elections, StringComparison.Ordinal);
        var files = LockQueueFiles.Decode(ListEntries(queue, entries), file => file.Path).Take(entries).ToList();
        return new(
            DoozerPath.Unescape(isElection ? directory[Elections.Length..] : directory),
            queue.Waiting is null ? "semaphore" : isElection ? "election" : "lock",
            queue.Path,
            queue.Count,
            queue.Waiting,
            isElection && files.Count > 0 ? FindPublished(directory[Elections.Length..], view.LeaseOf(files[0].File.Path)) : null,
            [.. files.Select(entry => Describe(entry.File, queue.Waiting is null ? LockState.HoldsOrWaits : entry.State))]);
    }

    private IEnumerable<string> ListFirst(string directory, int limit) =>
        view.List(directory, null, limit).Names.Select(name => DoozerPath.Combine(directory, name));

    private LockPlace Describe(DoozerEntry file, LockState state)
    {
        var (since, owner) = LockFile.Parse(file.Value.Span);
        var lease = view.LeaseOf(file.Path);
        return new(
            JsonNamingPolicy.CamelCase.ConvertName(state.ToString()), file.Path, file.Revision.Value,
            since?.ToUnixTimeMilliseconds(), Shorten(owner), lease.IsNone ? null : Describe(lease));
    }

    private LeaseInfo Describe(LeaseId lease)
    {
        if (view.GetEntry(lease.Path) is not { } file)
        {
            return new(lease.ToString(), null, null);
        }

        var owner = Shorten(LeaseFile.ReadOwner(file.Value.Span));
        return new(lease.ToString(), owner, LeaseFile.TryReadTime(file.Value.Span, out var timeMs) ? timeMs : null);
    }

    /// <summary>Returns the value attached to the current leader's lease. A value from an earlier leader is ignored.</summary>
    private ValueInfo? FindPublished(string election, LeaseId lease)
    {
        var path = DoozerPath.Combine(LockFile.Leaders, election);
        if (view.GetEntry(path) is not { } file || view.LeaseOf(path) != lease)
        {
            return null;
        }

        return ValueInfo.Of(ValuePreview.Of(file.Value.Span, TextMax));
    }

    private static string Shorten(string text) => text.Length <= TextMax ? text : text[..TextMax];

    /// <summary>The size of one lock's queue.</summary>
    /// <param name="Path">The lock's directory.</param>
    /// <param name="Count">The number of holders and waiters.</param>
    /// <param name="Waiting">The number of waiters, or null for a semaphore.</param>
    private sealed record Queue(string Path, int Count, int? Waiting)
    {
        public string Directory => Path[(Path.LastIndexOf('/') + 1)..];
    }
}
