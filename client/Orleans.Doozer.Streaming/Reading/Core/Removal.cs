namespace Orleans.Doozer.Streaming;

/// <summary>One transaction that takes finished files out of their queue. Repeating it is harmless.</summary>
/// <param name="Transaction">The changes.</param>
/// <param name="Paths">The queued files.</param>
/// <param name="Bytes">What the removal counts against the reader's memory.</param>
internal sealed record Removal(DoozerTransaction Transaction, IReadOnlyList<string> Paths, int Bytes)
{
    /// <summary>Gets the path to which a failed file moves, or null if the files are deleted.</summary>
    public string? FailedPath { get; init; }

    /// <summary>Gets the stream of a failed file, or null if the file is not a batch.</summary>
    public StreamId? Stream { get; init; }
}
