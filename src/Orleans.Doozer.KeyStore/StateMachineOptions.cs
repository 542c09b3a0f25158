using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>The limits of a <see cref="StateMachine"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StateMachineOptions
{
    /// <summary>
    /// Gets how many recent revisions stay readable and watchable. Each costs 200 bytes plus the replaced value (more in a
    /// store with many files), and lengthens startup. It may differ between nodes. The default is 100,000.
    /// </summary>
    public int History { get; init; } = 100_000;

    /// <summary>
    /// Gets how many bytes of log may follow a revision before it is dropped. The newest state is always readable. This bounds
    /// the memory and disk that <see cref="History"/> uses when values are large or commands fail. It may differ between nodes.
    /// The default is 256 MiB.
    /// </summary>
    public long HistoryBytes { get; init; } = 256L << 20;

    /// <summary>
    /// Gets the memory that the history may take: its bytes of log, plus <see cref="MemoryCost.RevisionBytes"/> for each
    /// revision. It may differ between nodes. The default is no limit.
    /// </summary>
    public long HistoryMemoryBytes { get; init; } = long.MaxValue;

    /// <summary>
    /// Gets how many request ids are remembered with their results, at about 70 bytes each. A new store copies this into its
    /// replicated state; a restored store keeps its snapshot's value, because all nodes must agree. The default is 100,000.
    /// </summary>
    public int Requests { get; init; } = 100_000;

    /// <summary>
    /// Gets the interval, in revisions and in slots, at which a full state is retained. States in between are rebuilt on
    /// demand, and the log is truncated only at a retained state. A shorter interval speeds up reads of old revisions, but the
    /// changed tree paths cost memory and garbage collection time. The default is 5% of <see cref="History"/>.
    /// </summary>
    public int WholeStateRevisions
    {
        get => field > 0 ? field : Math.Max(1, History / 20);
        init;
    }

    /// <summary>
    /// Gets the interval in log bytes at which a full state is also retained: 5% of <see cref="HistoryBytes"/>.
    /// </summary>
    public long WholeStateBytes => Math.Max(1, HistoryBytes / 20);

    /// <summary>Gets the newest <see cref="StoreFormat"/> that this program reads. Only tests change it.</summary>
    public int Format { get; init; } = StoreFormat.Newest;

    /// <summary>
    /// Gets the approximate maximum number of log slots kept for the history, so that slots without changes cannot grow the log
    /// without bound. The default is four times <see cref="History"/>.
    /// </summary>
    public int LogSlots
    {
        get => field > 0 ? field : (int)Math.Min(4L * History, int.MaxValue);
        init;
    }

    /// <summary>
    /// Gets whether a large store spends memory to avoid the garbage collector's long pauses (<see cref="Defragmenter"/>). It may
    /// differ between nodes. The default is true.
    /// </summary>
    public bool MayDefragment { get; init; } = true;

    /// <summary>Determines whether a store is defragmented. In a smaller one, the history is most of the heap.</summary>
    public bool Defragments(long files) => MayDefragment && 2 * files >= History;

    /// <summary>Determines whether some revisions with the given bytes of log exceed a size limit of the history.</summary>
    internal bool ExceedsHistoryBytes(long revisions, long logBytes, long versionUpdates) =>
        logBytes > HistoryBytes
        || logBytes + (revisions * MemoryCost.RevisionBytes) + (versionUpdates * MemoryCost.TrailBytes) > HistoryMemoryBytes;
}
