using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// A production replica on a minimal host whose disk and network respond immediately. It supports runs of millions of slots, for
/// which the simulator is too slow.
/// </summary>
internal sealed class DirectNode
{
    private const int ChunkBytes = 1 << 20;
    private readonly DirectCluster _cluster;
    private readonly ReplicaOptions _options;
    private readonly SortedDictionary<Slot, AcceptedEntry> _journal = [];
    private IReadOnlyList<byte[]>? _base;

    public DirectNode(DirectCluster cluster, NodeId id, ReplicaOptions options, IReadOnlyList<byte[]>? genesis)
    {
        (_cluster, Id, _options, _base) = (cluster, id, options, genesis);
        Replica = new Replica(id, options, PersistedState.Empty, genesis is null ? null : SnapshotCodec.Decode(genesis), 1);
    }

    public NodeId Id { get; }

    public Replica Replica { get; }

    /// <summary>Gets or sets whether messages to the node are dropped.</summary>
    public bool IsPartitioned { get; set; }

    /// <summary>Gets the peak number of entries in the journal.</summary>
    public long PeakEntries { get; private set; }

    /// <summary>Gets the peak memory used by the log.</summary>
    public long PeakBytes { get; private set; }

    /// <summary>Gets the number of journal reads made for peers.</summary>
    public int JournalReads { get; private set; }

    public int Installs { get; private set; }

    public int Saves { get; private set; }

    public void Step(Func<Replica, Effects, Message?> input, NodeId from)
    {
        var effects = new Effects();
        var reply = input(Replica, effects);
        Write(effects.Writes);
        if (reply is JournalRead wanted)
        {
            reply = wanted.Answer with { Entries = [.. Read(wanted)] };
        }

        if (reply is not null)
        {
            _cluster.Send(Id, from, reply);
        }

        foreach (var outgoing in effects.Messages)
        {
            _cluster.Send(Id, outgoing.To, outgoing.Message);
        }

        PeakEntries = Math.Max(PeakEntries, _journal.Count);
        PeakBytes = Math.Max(PeakBytes, Replica.Acceptor.Log.Bytes);
        if (effects.SnapshotDue is { } due)
        {
            _base = [.. SnapshotCodec.Encode(due.State, due.Configurations, ChunkBytes)];
            Saves++;
            Step((replica, inner) =>
            {
                replica.SnapshotSaved(due.State.Slot, _cluster.NowMs, inner);
                return null;
            }, Id);
        }

        if (effects.SnapshotFrom is { } source)
        {
            Install(_cluster.Find(source)._base!);
        }
    }

    /// <summary>Rebuilds the replica from its base snapshot and log, as a restart would.</summary>
    public Replica Restarted()
    {
        var log = Replica.Acceptor.Log;
        return new Replica(Id, _options, new(Replica.Acceptor.Promised, log.TruncatedTo, Replica.Applied, [.. _journal.Values]), SnapshotCodec.Decode(_base!), 2);
    }

    private void Write(List<JournalWrite> writes)
    {
        foreach (var write in writes)
        {
            if (write is AcceptWrite accept)
            {
                _journal[accept.Entry.Slot] = accept.Entry;
            }
            else if (write is TruncateWrite truncate)
            {
                while (_journal.Count > 0 && _journal.First().Key is var first && first <= truncate.TruncatedTo)
                {
                    _journal.Remove(first);
                }
            }
        }
    }

    private IEnumerable<AcceptedEntry> Read(JournalRead wanted)
    {
        JournalReads++;
        var bytes = 0L;
        for (var slot = wanted.From; slot <= wanted.To && (bytes += _journal[slot].Batch.Length) <= wanted.MaxBytes; slot = slot.Next)
        {
            yield return _journal[slot];
        }
    }

    private void Install(IReadOnlyList<byte[]> chunks)
    {
        Installs++;
        _base = chunks;
        _cluster.Chunks += chunks.Count;
        _cluster.LargestChunk = Math.Max(_cluster.LargestChunk, chunks.Max(chunk => chunk.Length));
        var snapshot = SnapshotCodec.Decode(chunks);
        Step((replica, effects) =>
        {
            replica.Install(snapshot, _cluster.NowMs, effects);
            return null;
        }, Id);
    }
}
