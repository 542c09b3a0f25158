using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A copy of a store for its operator: a snapshot that also another cluster can begin with. It has the files, and nothing of the requests, voters and
/// slots of the cluster that it comes from.
/// </summary>
public static class Backup
{
    /// <summary>The length of each chunk but the last: a file with the chunks one after the other needs nothing between them.</summary>
    public const int ChunkBytes = 128 * 1024;

    /// <summary>100 days. Older versions led a store up to 12 days ahead of the clock with each recovery; this is above eight of them.</summary>
    private const long AheadOfClock = 100 * 86_400_000_000;

    /// <summary>So far a store goes on above its old revisions when the clock is wrong: more changes than lost nodes can have had alone.</summary>
    private const long MoreThanWereLost = 1_000_000_000_000;

    /// <summary>The start of 2020 in microseconds since 1970. The first slot of a successor cluster counts from there.</summary>
    private const long SlotEpoch = 1_577_836_800_000_000;

    /// <summary>No cluster averages 4,000 slots per second over its lifetime, because each slot needs a disk sync.</summary>
    private const long MicrosecondsPerSlot = 250;

    /// <summary>Half of the slots that nodes accept, so that a clock far in the future leaves room for the log.</summary>
    private const long MaxClockSlot = MessageRules.MostSlots / 2;

    /// <summary>More slots than lost nodes can have decided without the survivor.</summary>
    private const long LostSlots = 1_000_000_000;

    /// <summary>Encodes the files that match a glob, with what they are bound to; lazily, on any thread. The same files at the same revision give
    /// the same chunks on every node.</summary>
    public static IEnumerable<byte[]> Encode(StoreView view, Glob glob)
    {
        var options = new StateMachineOptions();
        var files = glob.Pattern == Glob.Everything.Pattern ? view
            : Build(new WalkPlan(glob).Walk(view.Root, null), view.Revision, Slot.Zero, new(view.Authors.Names));

        // Other nodes may be a little further, with other numbers of authors: nothing of what they know by now is in it.
        var state = new CapturedState(files.MoveTo(Slot.Zero), 0, null, 0, new RequestTable(options.Requests).Window, options.Requests)
        {
            IsStamped = StoreFormat.Of(view) >= StoreFormat.Stamps,
        };
        return SnapshotCodec.Encode(state, [], ChunkBytes);
    }

    /// <summary>
    /// The first state of a new cluster with the files of a backup, without <c>/ctl</c> and without what was bound to leases: both were the old cluster's.
    /// </summary>
    /// <remarks>
    /// Every file gets a new revision, in the order of the old ones, counted from the microseconds since 1970 and 100 days. No cluster makes a million changes a
    /// second, so they are above all that any cluster has given out: also above the changes that only lost nodes had, and above a cluster that was recovered or restored
    /// before. A distance is added to the old revisions only if the clock cannot be right: each one would bring the store nearer to the clock of the next
    /// restore, which knows nothing but an old backup. With its old revision a file would let a write pass that was meant for a state before the last one.
    /// </remarks>
    /// <param name="backup">The backup, or what a node had.</param>
    /// <param name="microseconds">Since 1970.</param>
    /// <param name="genesis">What the new cluster writes first.</param>
    /// <param name="kept">A directory of <c>/ctl</c> that is kept all the same; null for none.</param>
    public static CapturedState Refound(StoreView backup, long microseconds, IReadOnlyList<Command> genesis, string? kept = null)
    {
        var found = backup.WalkFiles().Where(found => found.File.Lease.IsNone && (!ControlFiles.Contains(found.Path)
            || (kept is not null && found.Path.StartsWith(kept + "/", StringComparison.Ordinal))));
        long[] order = [.. found.Select(file => file.File.Revision.Value).Order()];
        var clock = microseconds + AheadOfClock;
        var first = clock > backup.Revision.Value ? clock : backup.Revision.Value + MoreThanWereLost;
        var files = found.Select(file => (file.Path, new StoredFile(file.File.Value.Span, RevisionOf(file.File), default, StampOf(file.File))));
        var slot = FirstSlot(backup.Position, microseconds);
        var store = Build(files, new(first + order.Length), slot, new(backup.Authors.Names));
        return StateMachine.CreateGenesis(genesis, new(), store, microseconds / 1000).CaptureAt(slot);

        // With its new revision a file would be of whoever has the number now.
        Stamp StampOf(StoredFile file) =>
            backup.Authors.Names.Find(file.Stamp, file.Revision) is null ? new(file.Stamp.TimeMs, 0) : file.Stamp;

        Revision RevisionOf(StoredFile file) => new(first + 1 + Array.BinarySearch(order, file.Revision.Value));
    }

    /// <summary>
    /// Chooses a slot above every position of the old cluster. A request carries a position from before its first attempt, so the
    /// new cluster recognizes a retry whose effect may already be in the files and answers it with
    /// <see cref="DoozerErrorCode.OutcomeUnknown"/>. A backup has no position, so the clock supplies the bound.
    /// </summary>
    /// <remarks>
    /// A margin is added only if the clock cannot be right. It puts the log days ahead of the clock, where a later restore, which
    /// has only the clock, would start below it.
    /// </remarks>
    private static Slot FirstSlot(Slot known, long microseconds)
    {
        var clock = new Slot(Math.Clamp((microseconds - SlotEpoch) / MicrosecondsPerSlot, 0, MaxClockSlot));
        return clock > known ? clock : known + LostSlots;
    }

    private static StoreView Build(
        IEnumerable<(string Path, StoredFile File)> files, Revision revision, Slot slot, AuthorTable authors)
    {
        var builder = new TreeBuilder(authors);
        foreach (var (path, file) in files)
        {
            builder.Add(path, file);
        }

        return builder.Build(revision, slot);
    }
}
