namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A change in a versioned directory. It holds the file that it replaced, but not the new one: that is the next change's
/// <paramref name="Previous"/>, or the current file. An ephemeral file counts as missing.
/// </summary>
/// <param name="Path">The file's path.</param>
/// <param name="Revision">The revision of the change.</param>
/// <param name="Previous">The file before the change, or null if it did not exist.</param>
internal sealed record VersionedChange(string Path, Revision Revision, DoozerEntry? Previous)
{
    // The change, the entry, the headers of the value and the strings, and a node in each index. It decides what is evicted, so
    // changing it needs a new store format.
    private const int OverheadBytes = 352;

    /// <summary>Gets the store's time of the change, in Unix milliseconds.</summary>
    public long TimeMs { get; init; }

    /// <summary>Gets the author's name, which outlives its entry in the <see cref="AuthorTable"/>.</summary>
    public string? Author { get; init; }

    /// <summary>Gets the reading of the <see cref="AgeClock"/> at the change.</summary>
    public long AgeMs { get; init; }

    /// <summary>
    /// Gets whether the file is missing after the change. A snapshot derives this from its files, so it is valid only for a
    /// file's last change.
    /// </summary>
    public bool IsDeletion { get; init; }

    /// <summary>Gets the change's term of the <see cref="StateChecksum"/>. Its 32 bits fit into the record's padding.</summary>
    public uint Checksum { get; } = StateChecksum.OfVersion(Path, Revision, Previous);

    /// <summary>Gets the size that counts toward the limits, which approximates the memory.</summary>
    public long Bytes => SizeOf(Path, Previous?.Value.Length ?? 0, (Author?.Length ?? 0) + (Previous?.Author?.Length ?? 0));

    /// <summary>Returns the size of a change with the given lengths of its previous value and of both authors' names.</summary>
    public static long SizeOf(string path, int valueLength, int authorsLength) =>
        OverheadBytes + (2L * (path.Length + authorsLength)) + valueLength;
}

/// <summary>The oldest revision that can be reconstructed, and its time in Unix milliseconds.</summary>
internal readonly record struct VersionFloor(Revision Revision, long TimeMs)
{
    /// <summary>Returns a floor that is below neither this one nor <paramref name="other"/>.</summary>
    public VersionFloor RaiseTo(VersionFloor other) => new(Revision.Max(Revision, other.Revision), Math.Max(TimeMs, other.TimeMs));
}

/// <summary>The revisions strictly between the end of a cluster and the first state of its restored successor.</summary>
internal readonly record struct RevisionGap(Revision After, Revision Before)
{
    public bool Contains(Revision revision) => revision > After && revision < Before;
}
