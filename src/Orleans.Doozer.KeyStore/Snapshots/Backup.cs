using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// An operator's copy of a store: a snapshot from which another cluster can also start. It contains the files and
/// their versions, but not the requests, voters or slots of the source cluster.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Backup
{
    /// <summary>The length of every chunk but the last, so that a file of concatenated chunks needs no separators.</summary>
    public const int ChunkBytes = 128 * 1024;

    /// <summary>
    /// 100 days. Older versions moved a store up to 12 days ahead of the clock with each recovery; this exceeds eight of them.
    /// </summary>
    private const long AheadOfClock = 100 * 86_400_000_000;

    /// <summary>
    /// The revision margin used when the clock is wrong: more changes than lost nodes can have made without the survivor.
    /// </summary>
    private const long LostRevisions = ClusterIncarnation.MinEpoch;

    /// <summary>The start of 2020 in microseconds since 1970. The first slot of a successor cluster counts from there.</summary>
    private const long SlotEpoch = 1_577_836_800_000_000;

    /// <summary>No cluster averages 4,000 slots per second over its lifetime, because each slot needs a disk sync.</summary>
    private const long MicrosecondsPerSlot = 250;

    /// <summary>Half of the slots that nodes accept, so that a clock far in the future leaves room for the log.</summary>
    private const long MaxClockSlot = MessageValidator.MaxSlot / 2;

    /// <summary>More slots than lost nodes can have decided without the survivor.</summary>
    private const long LostSlots = 1_000_000_000;

    /// <summary>
    /// Lazily encodes the files that match a glob, with their leases, on any thread. The same files at the same revision
    /// produce the same chunks on every node.
    /// </summary>
    /// <param name="view">The state.</param>
    /// <param name="glob">The pattern of the files.</param>
    /// <param name="withVersions">Whether a backup of all files includes the versions. Other backups never do.</param>
    /// <param name="verify">Judges the recomputed checksum, as in <see cref="SnapshotCodec.Encode"/>.</param>
    public static IEnumerable<byte[]> Encode(
        StoreView view, Glob glob, bool withVersions = true, Action<ulong>? verify = null)
    {
        view = PurgeRecord.Conceal(view);
        view = withVersions ? view : view.With(default(VersionState));
        var options = new StateMachineOptions();
        var files = glob.Pattern == Glob.Everything.Pattern ? view : CountMatches(view, glob);

        // Nodes that are slightly ahead may have other author ids, so the backup omits the current author table.
        var requests = new RequestTable(options.Requests).Window;
        var state = new CapturedState(files.MoveTo(Slot.Zero), 0, null, 0, requests, options.Requests)
        {
            IsStamped = true,
            Selection = glob,
        };
        return SnapshotCodec.Encode(state, [], ChunkBytes, verify);
    }

    /// <summary>
    /// Creates the first state of a new cluster from a backup. It omits <c>/ctl</c>, which belonged to the old cluster, and the
    /// files that do not <see cref="Survives">survive</see>. It keeps the list of versioned directories, and their versions under
    /// the old revisions.
    /// </summary>
    /// <remarks>
    /// Every file gets a new revision, in the order of the old ones, starting at the Unix time in microseconds plus 100 days.
    /// No cluster makes a million changes per second, so the new revisions exceed all that any cluster has issued, including
    /// those that only lost nodes had and those of an earlier recovery or restore. A margin is added to the old revisions only
    /// if the clock cannot be right, because each margin brings the store closer to the clock of the next restore, which may
    /// know only an old backup. A file that kept its old revision could accept a conditional write meant for an outdated state.
    /// </remarks>
    /// <param name="backup">The backup, or a surviving node's state.</param>
    /// <param name="microseconds">The Unix time in microseconds.</param>
    /// <param name="genesis">The new cluster's bootstrap commands.</param>
    /// <param name="kept">The directories below <c>/ctl</c> to keep.</param>
    public static CapturedState CreateSuccessor(
        StoreView backup, long microseconds, IReadOnlyList<Command> genesis, params string[] kept)
    {
        var found = backup.WalkFiles().Where(found => Survives(found.File.Lease, microseconds / 1000) && IsKept(found.Path));
        long[] order = [.. found.Select(file => file.File.Revision.Value).Order()];
        var clock = microseconds + AheadOfClock;
        var first = clock > backup.Revision.Value ? clock : backup.Revision.Value + LostRevisions;
        var files = found.Select(file =>
            (file.Path, new StoredFile(file.File.Value.Span, RevisionOf(file.File), file.File.Lease, StampOf(file.File))));
        var slot = FirstSlot(backup.Position, microseconds);
        var store = Build(files, new(first + order.Length), slot, new(backup.Authors.Names));
        store = store.With(VersionState.Of(backup.Versions.Table.Add(new RevisionGap(backup.Revision, store.Revision))));
        return StateMachine.CreateGenesis(genesis, new(), store, microseconds / 1000).CaptureAt(slot);

        bool IsKept(string path) => !ControlFiles.Contains(path)
            || path == ControlPaths.VersionedDirectories
            || Array.Exists(kept, directory => DoozerPath.IsAtOrBelow(path, directory));

        // If an author's id was reused, the new revision would attribute the file to the id's current owner.
        Stamp StampOf(StoredFile file) =>
            backup.Authors.Names.Find(file.Stamp, file.Revision) is null ? new(file.Stamp.TimeMs, 0) : file.Stamp;

        Revision RevisionOf(StoredFile file) => new(first + 1 + Array.BinarySearch(order, file.Revision.Value));
    }

    /// <summary>
    /// Determines whether a file with a lease ID is kept by a restore or a recovery at a time in Unix milliseconds. A lease ends
    /// with its cluster. An expiring file belongs to no process, so it stays until its deadline.
    /// </summary>
    public static bool Survives(LeaseId lease, long timeMs) =>
        lease.IsNone || (Expiry.Contains(lease) && Expiry.TimeOf(lease) > timeMs);

    /// <summary>Creates the first state of an empty store in a restored or recovered cluster.</summary>
    /// <remarks>The old cluster may have had a store of this name, whose revisions and positions must not recur.</remarks>
    /// <param name="epoch">The cluster's epoch, which the store's revisions exceed.</param>
    /// <param name="microseconds">The Unix time in microseconds.</param>
    /// <param name="genesis">The store's bootstrap commands.</param>
    public static CapturedState CreateEmptySuccessor(long epoch, long microseconds, IReadOnlyList<Command> genesis) =>
        CreateSuccessor(StoreView.Empty, Math.Max(microseconds, epoch - AheadOfClock), genesis);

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

    // The tree is shared instead of copied, because 'doozer delall' reads a backup when the memory is full.
    private static StoreView CountMatches(StoreView view, Glob glob)
    {
        long files = 0;
        long bytes = 0;
        foreach (var (path, file) in new WalkPlan(glob).Walk(view.Root, null))
        {
            files++;
            bytes += path.Length + file.Length;
        }

        return new(view.Root, view.Revision, Slot.Zero, files, bytes, new(view.Authors.Names));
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
