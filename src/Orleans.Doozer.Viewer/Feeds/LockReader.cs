using System.Text.Json;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Reads who holds and who waits for what from the store's files (<see cref="LockFile"/>). However many there are, it tells the first of them, and
/// counts the others.</summary>
internal sealed class LockReader(StoreView view)
{
    private const int LocksMax = 100;
    private const int PlacesMax = 10;
    private const int CountedMax = 10_000;
    private const int TextMax = 256;
    private const string Elections = LockQueueFiles.EscapedElectionPrefix;

    /// <summary>Those for which somebody waits first, then by name.</summary>
    public (int Count, int Waiting, IReadOnlyList<LockInfo> Shown) Read()
    {
        var queues = ListQueues(LockFile.Locks).Concat(ListQueues(LockFile.Semaphores)).ToList();
        var shown = queues.OrderByDescending(queue => queue.Waiting > 0).ThenBy(queue => queue.Path, StringComparer.Ordinal).Take(LocksMax);
        var others = new[] { LockFile.Locks, LockFile.Semaphores }.Sum(directory => Math.Max(0, CountNames(directory) - CountedMax));
        return (queues.Count + others, queues.Sum(queue => queue.Waiting ?? 0), [.. shown.Select(Describe)]);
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
            // How many may hold it is known to its clients only.
            return new(path, own, null);
        }

        var firstOwn = own > 0 ? view.List(path, null, 1).Names[0] : null;
        var sharing = shared == 0 || firstOwn is null ? shared
            : view.ListBefore(LockQueueFiles.SharedBelow(path), firstOwn, int.MaxValue).Count;
        return new(path, own + shared, own + shared - Math.Max(sharing, 1));
    }

    private int CountNames(string path) => view.Stat(path) is { IsDirectory: true } directory ? directory.Length : 0;

    private LockInfo Describe(Queue queue)
    {
        var directory = queue.Path[(queue.Path.LastIndexOf('/') + 1)..];
        var isElection = queue.Waiting is not null && directory.StartsWith(Elections, StringComparison.Ordinal);
        var paths = ListFirst(queue.Path).Concat(queue.Waiting is null ? [] : ListFirst(LockQueueFiles.SharedBelow(queue.Path)));
        var files = LockQueueFiles.Decode(paths.Select(path => view.GetEntry(path)).OfType<DoozerEntry>(), file => file.Path)
            .Take(PlacesMax).ToList();
        return new(
            DoozerPath.Unescape(isElection ? directory[Elections.Length..] : directory),
            queue.Waiting is null ? "semaphore" : isElection ? "election" : "lock",
            queue.Path,
            queue.Count,
            queue.Waiting,
            isElection && files.Count > 0 ? FindPublished(directory[Elections.Length..], view.LeaseOf(files[0].File.Path)) : null,
            [.. files.Select(entry => Describe(entry.File, queue.Waiting is null ? LockState.HoldsOrWaits : entry.State))]);
    }

    private IEnumerable<string> ListFirst(string directory) =>
        view.List(directory, null, PlacesMax).Names.Select(name => DoozerPath.Combine(directory, name));

    private LockPlace Describe(DoozerEntry file, LockState state)
    {
        var (since, owner) = LockFile.Parse(file.Value.Span);
        var lease = view.LeaseOf(file.Path);
        return new(
            JsonNamingPolicy.CamelCase.ConvertName(state.ToString()), file.Path, file.Revision.Value,
            since?.ToUnixTimeMilliseconds(), Shorten(owner), lease.IsNone ? null : Describe(lease));
    }

    private LeaseInfo Describe(LeaseId lease) => view.GetEntry(lease.Path) is { } file
        ? new(lease.ToString(), Shorten(LeaseFile.ReadOwner(file.Value.Span)), LeaseFile.TryReadTime(file.Value.Span, out var timeMs) ? timeMs : null)
        : new(lease.ToString(), null, null);

    /// <summary>Nothing that an earlier leader left behind: what counts is bound to the lease of the one who leads.</summary>
    private PublishedValue? FindPublished(string election, LeaseId lease)
    {
        var path = DoozerPath.Combine(LockFile.Leaders, election);
        if (view.GetEntry(path) is not { } file || view.LeaseOf(path) != lease)
        {
            return null;
        }

        var value = ValuePreview.Of(file.Value.Span, TextMax);
        return new(value.Length, value.Encoding, value.Value, value.Truncated);
    }

    private static string Shorten(string text) => text.Length <= TextMax ? text : text[..TextMax];

    /// <summary>How many want one lock.</summary>
    /// <param name="Path">Its directory.</param>
    /// <param name="Count">How many hold it or wait.</param>
    /// <param name="Waiting">How many of them wait; null for a semaphore.</param>
    private sealed record Queue(string Path, int Count, int? Waiting);
}
