namespace Orleans.Doozer;

/// <summary>Reads the directories of streams through a client.</summary>
internal class StreamDirectories(IDoozer doozer, DoozerRead read) : IStreamDirectories
{
    public async Task<int> CountAsync(string directory, CancellationToken cancellationToken)
    {
        var stat = await CompleteAsync(doozer.StatAsync(directory, read, cancellationToken)).ConfigureAwait(false);
        return stat.IsDirectory ? stat.Length : 0;
    }

    public async Task<DateTimeOffset?> FindFirstTimeAsync(string directory, CancellationToken cancellationToken) =>
        (await FindAsync($"{directory}/*", after: null, cancellationToken).ConfigureAwait(false))?.Time;

    public async Task<string?> FindNextAsync(string glob, string? after, CancellationToken cancellationToken) =>
        (await FindAsync(glob, after, cancellationToken).ConfigureAwait(false))?.Path;

    /// <summary>Returns the paths of a directory's entries.</summary>
    public async Task<IEnumerable<string>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        var names = await CompleteAsync(doozer.ListAsync(directory, read, cancellationToken)).ConfigureAwait(false);
        return (names ?? []).Select(name => $"{directory}/{name}");
    }

    /// <summary>Waits for a read. An override may return the default value for a failure, which then counts as no data.</summary>
    protected virtual async Task<T?> CompleteAsync<T>(Task<T> reading) => await reading.ConfigureAwait(false);

    private async Task<DoozerEntry?> FindAsync(string glob, string? after, CancellationToken cancellationToken)
    {
        var page = await CompleteAsync(doozer.ReadPageAsync(glob, after, limit: 1, read, cancellationToken))
            .ConfigureAwait(false);
        return page?.Entries.FirstOrDefault();
    }
}
