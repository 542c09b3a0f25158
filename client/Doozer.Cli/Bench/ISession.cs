namespace Doozer.Cli.Bench;

/// <summary>A connection to the store over any protocol. It allows many requests in flight.</summary>
internal interface ISession : IAsyncDisposable
{
    /// <summary>Writes a file unconditionally.</summary>
    /// <returns>The revision of the change.</returns>
    Task<long> PutAsync(string path, ReadOnlyMemory<byte> value);

    /// <summary>Reads a file.</summary>
    Task GetAsync(string path, bool isLinearizable);

    /// <summary>Sends the protocol's cheapest request: a round trip that involves neither a quorum nor the tree.</summary>
    Task NullAsync();

    /// <summary>Returns the store's revision.</summary>
    Task<long> RevisionAsync();

    /// <summary>Streams the revisions of the changes to one file, from the given revision until canceled.</summary>
    IAsyncEnumerable<long> WatchAsync(string path, long from, CancellationToken cancellationToken);
}
