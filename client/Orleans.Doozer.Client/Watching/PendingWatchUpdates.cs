using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>The ordered queue of unsent updates to a stream's patterns, combined into as few batches as possible.</summary>
internal sealed class PendingWatchUpdates(Guid stream)
{
    // A client without write access may send 64 KiB per request on the TCP port, and a character takes up to three bytes.
    private const int CharactersMax = 16 * 1024;
    private readonly Queue<Batch> _batches = new();
    private Batch? _last;
    private long _number;

    /// <summary>Adds a pattern. If the batch already has it, the earlier start revision applies.</summary>
    /// <returns>The number of the update that will contain the pattern.</returns>
    public long Add(string pattern, Revision from)
    {
        var batch = BatchFor(pattern);
        batch.Globs[pattern] = batch.Globs.GetValueOrDefault(pattern) is { } planned && planned < from ? planned : from;
        return batch.Number;
    }

    /// <summary>Removes a pattern from the stream.</summary>
    public void Remove(string pattern) => BatchFor(pattern).Globs[pattern] = null;

    /// <summary>Dequeues the next update, or returns null if there is none.</summary>
    public WatchStreamChange? Take()
    {
        if (!_batches.TryDequeue(out var batch))
        {
            return null;
        }

        _last = batch == _last ? null : _last;
        return new(
            stream,
            batch.Number,
            [.. batch.Globs.Where(glob => glob.Value is not null).Select(glob => new WatchedGlob(glob.Key, glob.Value!.Value))],
            [.. batch.Globs.Where(glob => glob.Value is null).Select(glob => glob.Key)]);
    }

    private Batch BatchFor(string pattern)
    {
        var isFull = _last is not null && (_last.Globs.Count >= WatchStreamChange.MaxGlobs || _last.Characters >= CharactersMax);
        if (_last is null || (isFull && !_last.Globs.ContainsKey(pattern)))
        {
            _last = new Batch(++_number);
            _batches.Enqueue(_last);
        }

        _last.Characters += _last.Globs.ContainsKey(pattern) ? 0 : pattern.Length;
        return _last;
    }

    /// <summary>Maps each pattern of one update to its start revision, or to null if the pattern is removed.</summary>
    private sealed record Batch(long Number)
    {
        public Dictionary<string, Revision?> Globs { get; } = new(StringComparer.Ordinal);

        public int Characters { get; set; }
    }
}
