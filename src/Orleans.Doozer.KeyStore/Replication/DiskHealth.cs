using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>The state of a node's disk, which the host measures, and what the replica may do in that state.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DiskHealth
{
    /// <summary>The duration of one commit after which the disk counts as hung. A shorter stall moves no leader.</summary>
    public const long HungMs = 5_000;

    /// <summary>The backlog at which a replica stops fetching entries. The rest is left to the votes of other stores.</summary>
    public const long FetchPercent = 50;

    private readonly ConsensusTimes _times;
    private long _keptUpMs;
    private bool _isOverloaded;

    internal DiskHealth(ConsensusTimes times) => _times = times;

    /// <summary>Gets or sets whether the disk has space only for the writes in flight.</summary>
    public bool IsFull { get; set; }

    /// <summary>Gets or sets the space that is left for snapshots and the log.</summary>
    public DiskRoom Room { get; set; } = DiskRoom.Unlimited;

    /// <summary>Gets or sets the files' share of the disk. A leader rejects the commands that would exceed it.</summary>
    public CapacityShare Share { get; set; } = CapacityShare.Unlimited;

    /// <summary>Gets or sets whether the journal has damage that cannot be repaired, and has suspended its writes.</summary>
    public bool IsSuspended { get; set; }

    /// <summary>Gets or sets for how long the current commit has been running, or 0 if there is none.</summary>
    public long CommitMs { get; set; }

    /// <summary>Gets or sets the size of all stores' unwritten data, as a percentage of its share of memory.</summary>
    public long BacklogPercent { get; set; }

    /// <summary>Gets whether the replica must add nothing to the backlog: it neither votes nor starts batches.</summary>
    internal bool IsBacklogged => BacklogPercent >= 100;

    /// <summary>Gets whether the replica may fetch entries.</summary>
    internal bool MayFetch => BacklogPercent < FetchPercent;

    /// <summary>Gets whether another voter should lead.</summary>
    internal bool PreventsLeading => IsFull || IsSuspended || CommitMs >= HungMs || _isOverloaded;

    /// <summary>Advances time. A leader waits for its backlog only for as long as an election could take.</summary>
    internal void Tick(long nowMs)
    {
        if (!IsBacklogged)
        {
            _keptUpMs = nowMs;
        }

        _isOverloaded = nowMs - _keptUpMs > _times.ElectionMaxMs;
    }
}
