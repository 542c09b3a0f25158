namespace Orleans.Doozer.Streaming;

/// <summary>
/// Collects the changes of a queue that follow a complete page. If they only append a few batches, they are the next page, and
/// the reader needs no request.
/// </summary>
internal sealed class WatchedFiles
{
    private readonly List<DoozerEntry> _files = [];

    /// <summary>Gets the revision of the last change.</summary>
    public Revision Revision { get; private set; }

    /// <summary>Gets whether the next page must be read. Further changes are then of no use.</summary>
    public bool NeedsRead { get; private set; }

    public void Add(DoozerEvent change)
    {
        Revision = change.Revision;
        if (change.Kind != DoozerEventKind.Set)
        {
            _files.RemoveAll(file => file.Path == change.Path);
            return;
        }

        _files.Add(new(change.Path, change.Value, change.Revision));

        // A rewritten file can lie behind the position, and only a read finds the others of its retry.
        NeedsRead |= _files.Count >= ReadPace.BusyFiles || StreamFiles.IsRewritten(change.Path, change.Revision);
    }

    /// <summary>Returns the files since the last page, or null if they must be read.</summary>
    public DoozerPage? TakePage()
    {
        if (NeedsRead)
        {
            return null;
        }

        var page = new DoozerPage([.. _files], Revision, HasMore: false);
        _files.Clear();
        return page;
    }
}
