namespace Orleans.Doozer.Runtime.Directories;

/// <summary>Changes in revision order that wait for a directory or a subscriber, within a bound. Not thread-safe.</summary>
/// <param name="memory">The account of all buffers of the node.</param>
internal sealed class ChangeBuffer(MemoryAccount memory)
{
    public const int Capacity = 4096;

    // One buffer must leave memory for the others.
    private const int MaxBytes = 4 << 20;
    private const int EventBytes = 256;
    private long _bytes;

    public List<DoozerEvent> Changes { get; } = [];

    /// <summary>Returns the size of a change's values.</summary>
    public static int ValueBytesOf(DoozerEvent change) => change.Value.Length + (change.Previous?.Value.Length ?? 0);

    /// <summary>Returns the memory of a change that waits to be sent.</summary>
    public static long BytesOf(DoozerEvent change) => EventBytes + ValueBytesOf(change);

    /// <summary>Returns the index of the first change at or after a revision.</summary>
    public static int IndexOf(List<DoozerEvent> changes, Revision revision)
    {
        var (low, high) = (0, changes.Count);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = changes[middle].Revision < revision ? (middle + 1, high) : (low, middle);
        }

        return low;
    }

    /// <summary>Adds a change unless it is present. Returns false if there is no room for it.</summary>
    public bool TryAdd(DoozerEvent change)
    {
        var isLast = Changes.Count == 0 || Changes[^1].Revision < change.Revision;
        var index = isLast ? Changes.Count : IndexOf(Changes, change.Revision);
        if (!isLast && Changes[index].Revision == change.Revision)
        {
            return true;
        }

        var bytes = BytesOf(change);
        if (Changes.Count >= Capacity || _bytes >= MaxBytes || !memory.TryReserve(bytes))
        {
            return false;
        }

        _bytes += bytes;
        Changes.Insert(index, change);
        return true;
    }

    /// <summary>Removes and returns the first changes.</summary>
    public DoozerEvent[] Take(int count)
    {
        var taken = new DoozerEvent[count];
        Changes.CopyTo(0, taken, 0, count);
        Changes.RemoveRange(0, count);
        var bytes = taken.Sum(BytesOf);
        _bytes -= bytes;
        memory.Release(bytes);
        return taken;
    }

    /// <summary>Returns the buffer's memory to the account. The list stays intact, because a grain may still read it.</summary>
    public void Release()
    {
        memory.Release(_bytes);
        _bytes = 0;
    }
}
