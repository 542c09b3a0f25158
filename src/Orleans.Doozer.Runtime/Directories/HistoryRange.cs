using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>The changes that a watch finds in a range of the history.</summary>
/// <param name="TooLate">Whether the range begins before the retained history, or with a withheld purged change.</param>
/// <param name="Events">The matching changes.</param>
/// <param name="Next">The revision to continue from.</param>
internal readonly record struct HistoryRange(bool TooLate, IReadOnlyList<DoozerEvent> Events, Revision Next)
{
    /// <summary>A reply ends after the change that exceeds this size.</summary>
    public const int MaxBytes = 1 << 20;
    private const int PageRevisions = 128;

    // Even after a change of the largest size, this reaches its previous value.
    private const int ReadAheadBytes = 2 * MaxBytes;
    private const int ReadAheadRevisions = 1024;

    /// <summary>Gets why this node cannot read the range at present, or null.</summary>
    public string? Problem { get; private init; }

    /// <summary>
    /// Reads a range of revisions, and stops early at the limit of events or bytes. It also stops when
    /// <paramref name="deadline"/> is canceled, so that a long scan reports its progress. It stops before a purged change too,
    /// unless <paramref name="includesPurged"/> is set.
    /// </summary>
    public static async ValueTask<HistoryRange> ReadAsync(
        StateMachine machine, Revision from, Revision to, int limit, Func<string, bool> matches, TimeProvider time,
        CancellationToken deadline, OldValueReader? oldValues = null, bool includesPurged = false)
    {
        if (includesPurged)
        {
            // The history's head is published before the state that shows whether a purged change is still current.
            to = new(Math.Min(to.Value, machine.Current.Revision.Value));
        }

        using var work = new SlowWorkLimiter(time);
        var events = new List<DoozerEvent>();
        var paths = new List<(Revision Revision, string Path)>();
        long bytes = 0;
        var next = from;
        while (next <= to)
        {
            paths.Clear();
            var revisions = (int)Math.Min(PageRevisions, to.Value - next.Value + 1);
            if (machine.History.ReadPaths(next, revisions, paths).TooLate)
            {
                return new(events.Count == 0, events, next);
            }

            foreach (var (revision, path) in paths)
            {
                if (matches(path))
                {
                    if (!machine.History.IsInMemory(revision)
                        && await LoadAsync(oldValues, machine.History, revision, matches).ConfigureAwait(false) is { } problem)
                    {
                        return new(false, events, next) { Problem = events.Count == 0 ? problem : null };
                    }

                    if (Find(machine.History, path, revision, includesPurged) is not { } change)
                    {
                        // The progress shows a reader which revision it lacks, so that it can skip exactly that one.
                        return new(next == from, events, next);
                    }

                    events.Add(change);
                    bytes += ChangeBuffer.ValueBytesOf(change);
                }

                next = revision.Next;
                var isFull = events.Count >= limit || bytes > MaxBytes;
                if (isFull || (work.ShouldYield && !await work.TryYieldAsync(deadline).ConfigureAwait(false)))
                {
                    return new(false, events, next);
                }
            }

            if (paths.Count == 0)
            {
                break;
            }
        }

        return new(false, events, next);
    }

    /// <summary>Returns the status of a reply that was read starting at <paramref name="from"/>.</summary>
    public ReadStatus StatusOf(StateMachine machine, Revision from) => this switch
    {
        { TooLate: true } => StatusOf(machine, DoozerErrorCode.TooLate, TooLateDetail(machine, from)),
        { Problem: not null } => StatusOf(machine, DoozerErrorCode.Unavailable, Problem),
        _ => StatusOf(machine),
    };

    /// <summary>Returns the error message for a revision that is no longer in the history.</summary>
    public static string TooLateDetail(StateMachine machine, Revision from)
    {
        var oldest = machine.History.Oldest;
        if (from < oldest)
        {
            return $"revision {from} is no longer in the history, which starts at revision {oldest}";
        }

        return $"changes since revision {from} were purged from the history; read the files, and watch from their revision";
    }

    /// <summary>Returns a reply's status, with the store's revision and position and an optional error.</summary>
    public static ReadStatus StatusOf(
        StateMachine? machine, DoozerErrorCode error = DoozerErrorCode.None, string? detail = null) =>
        new(error, detail, machine?.Current.Revision ?? default, machine?.Current.Position.Value ?? 0);

    // Neither this nor Find throws, because a stream has already taken the range, and must learn how much of it was read.
    private static async Task<string?> LoadAsync(
        OldValueReader? oldValues, History history, Revision from, Func<string, bool> matches)
    {
        try
        {
            var load = oldValues?.LoadChangesAsync(history, from, ReadAheadRevisions, matches, ReadAheadBytes);
            await (load ?? Task.CompletedTask).ConfigureAwait(false);
            return null;
        }
        catch (DoozerUnavailableException slow)
        {
            return slow.Message;
        }
    }

    private static DoozerEvent? Find(History history, string path, Revision revision, bool includesPurged)
    {
        if (history.IsPurged(path, revision))
        {
            return includesPurged ? history.ReadPurged(revision) : null;
        }

        try
        {
            return history.Read(revision, 1).Events is [var change] ? change : null;
        }
        catch (DoozerTooLateException)
        {
            // A value has become unreadable, so the history is about to drop this revision.
            return null;
        }
    }
}
