namespace Orleans.Doozer;

/// <summary>All reminders of an application as of one revision, in the order of their grains' hashes.</summary>
internal sealed class ReminderRows
{
    private readonly Lazy<(uint[] Hashes, DoozerEntry[] Files)> _sorted;

    public ReminderRows(ReminderFiles files, DoozerState state)
    {
        Revision = state.Revision;

        // Sorting is deferred, because most states are replaced before they are read.
        _sorted = new(() => Sort(files, state));
    }

    public Revision Revision { get; }

    /// <summary>
    /// Returns the reminders whose grain hash is greater than <paramref name="begin"/> and at most <paramref name="end"/>.
    /// A range that does not ascend wraps around, so equal bounds select all reminders.
    /// </summary>
    public IEnumerable<DoozerEntry> Between(uint begin, uint end)
    {
        var (hashes, files) = _sorted.Value;
        var (first, last) = (CountUpTo(hashes, begin), CountUpTo(hashes, end));
        return begin < end ? files[first..last] : [.. files[first..], .. files[..last]];
    }

    // The paths are in byte order, and so are the hashes that they begin with.
    private static (uint[] Hashes, DoozerEntry[] Files) Sort(ReminderFiles files, DoozerState state)
    {
        var hashes = new List<uint>(state.Files.Count);
        var reminders = new List<DoozerEntry>(state.Files.Count);
        foreach (var file in state.Files.Values)
        {
            if (files.TryReadHash(file.Path, out var hash))
            {
                hashes.Add(hash);
                reminders.Add(file);
            }
        }

        return ([.. hashes], [.. reminders]);
    }

    private static int CountUpTo(uint[] hashes, uint hash)
    {
        var (low, high) = (0, hashes.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = hashes[middle] <= hash ? (middle + 1, high) : (low, middle);
        }

        return low;
    }
}
