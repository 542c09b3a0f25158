using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Delays the truncation of the log while other nodes need it to continue from a snapshot that they copied. Otherwise steady
/// writes would outdate every copy before it is complete.
/// </summary>
internal sealed class LogRetention(ReplicaOptions options)
{
    // The approximate size of a log row without its batch.
    private const int SlotBytes = 64;
    private readonly SortedDictionary<NodeId, (Slot Has, long SeenMs)> _readers = [];
    private readonly Queue<(Slot To, long Bytes)> _truncations = new();
    private long _retainedBytes;

    /// <summary>Estimates the size of a part of the log on disk.</summary>
    public static long SizeOf(long slots, long commandBytes) => commandBytes + (slots * SlotBytes);

    /// <summary>Retains the log after <paramref name="slot"/> for a node that copies a snapshot.</summary>
    public void OnSnapshotRead(NodeId reader, Slot slot, long nowMs) => _readers[reader] = (slot, nowMs);

    /// <summary>Records a node's progress. Beyond <paramref name="historyFrom"/>, the history retains the log for it.</summary>
    public void OnFetch(NodeId reader, Slot from, Slot historyFrom, long nowMs)
    {
        if (!_readers.TryGetValue(reader, out var known))
        {
            return;
        }

        if (from > historyFrom)
        {
            _readers.Remove(reader);
        }
        else if (from > known.Has)
        {
            _readers[reader] = (new(from.Value - 1), nowMs);
        }
    }

    /// <summary>Records that a durable snapshot covers some more slots, with the given bytes of commands.</summary>
    public void OnSnapshotSaved(Slot slot, long slots, long commandBytes)
    {
        var bytes = SizeOf(slots, commandBytes);
        _truncations.Enqueue((slot, bytes));
        _retainedBytes += bytes;
    }

    /// <summary>Returns the slot up to which the log is to be truncated now, or null for none.</summary>
    public Slot? TakeTruncation(bool isDiskFull, long nowMs)
    {
        var limitBytes = isDiskFull ? 0 : options.RetainedLogBytes;
        Slot? to = null;
        while (_truncations.TryPeek(out var next) && (_retainedBytes > limitBytes || !IsNeeded(next.To, nowMs)))
        {
            _truncations.Dequeue();
            _retainedBytes -= next.Bytes;
            to = next.To;
        }

        if (to is { } truncated)
        {
            ForgetReadersBefore(truncated);
        }

        return to;
    }

    private bool IsNeeded(Slot slot, long nowMs) =>
        _readers.Values.Any(reader => reader.Has < slot && nowMs - reader.SeenMs <= options.RetainedLogMs);

    private void ForgetReadersBefore(Slot slot)
    {
        foreach (var (node, _) in _readers.Where(reader => reader.Value.Has < slot).ToList())
        {
            _readers.Remove(node);
        }
    }
}
