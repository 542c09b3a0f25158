namespace Orleans.Doozer.KeyStore;

/// <summary>One file of a <see cref="ValueArchive"/>, with the values that a range of revisions has replaced.</summary>
/// <param name="file">The file, which the segment owns.</param>
/// <param name="onLost">Receives <see cref="LastReplaced"/> after a failed read, on the reader's thread.</param>
internal sealed class ValueSegment(IValueFile file, Action<Revision> onLost)
{
    private readonly List<ValueCell> _cells = [];
    private long _lastReplaced;
    private volatile bool _isClosed;

    public long Bytes => file.Length;

    /// <summary>Gets the last revision that replaced one of its values. No state from that revision on needs them.</summary>
    public Revision LastReplaced => new(Volatile.Read(ref _lastReplaced));

    /// <exception cref="IOException">The cells are unchanged.</exception>
    public void Add(List<ValueCell> cells, Revision lastReplaced)
    {
        var positions = file.Append(cells.ConvertAll(static cell => cell.Content));
        Volatile.Write(ref _lastReplaced, lastReplaced.Value);
        for (var i = 0; i < cells.Count; i++)
        {
            cells[i].MoveTo(this, positions[i]);
        }

        _cells.AddRange(cells);
    }

    public byte[]? TryRead(int position, int length)
    {
        var content = file.TryRead(position, length);
        if (content is null && !_isClosed)
        {
            onLost(LastReplaced);
        }

        return content;
    }

    /// <summary>Records that its values belong to a state machine that has been replaced.</summary>
    public void Abandon() => Volatile.Write(ref _lastReplaced, 0);

    /// <summary>Reads the values back until one fails, because the history then forgets all of them.</summary>
    public void MoveBack()
    {
        _ = _cells.TrueForAll(static cell => cell.TryFill());
        _cells.ForEach(static cell => cell.Detach());
    }

    public void Close()
    {
        _isClosed = true;
        _cells.Clear();
        file.Dispose();
    }
}
