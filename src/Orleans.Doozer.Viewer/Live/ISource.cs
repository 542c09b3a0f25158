namespace Orleans.Doozer.Viewer.Live;

/// <summary>A page's subscription to the store's history: the tree or a watch.</summary>
internal interface ISource
{
    /// <summary>Gets the ID that the page assigned, or null for the tree.</summary>
    string? Id { get; }

    /// <summary>Gets the position in the history.</summary>
    HistoryCursor Cursor { get; }

    /// <summary>Returns the next serialized frames, or none if there is nothing to send.</summary>
    /// <exception cref="DoozerTooLateException">The required history has been compacted.</exception>
    Task<IReadOnlyList<byte[]>> ReadAsync(CancellationToken cancellationToken);
}
