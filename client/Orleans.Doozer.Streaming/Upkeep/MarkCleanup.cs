namespace Orleans.Doozer.Streaming;

/// <summary>Deletes the <see cref="AppliedMarks"/> of the batches that are neither queued nor failed.</summary>
internal sealed class MarkCleanup(IDoozer doozer, StreamFiles files)
{
    private const int FilesPerDeletion = DoozerTransaction.MaxParts / 3;
    private const int PageFiles = 12 * FilesPerDeletion;

    private readonly Dictionary<string, HashSet<string>> _directories = new(StringComparer.Ordinal);

    /// <summary>Makes one pass. If a batch moves meanwhile, some marks remain for the next pass.</summary>
    /// <returns>Whether it has found marks to delete.</returns>
    public async Task<bool> RunAsync(CancellationToken cancellationToken)
    {
        var hasFound = false;
        var glob = $"{files.Marks}/*/*/*";
        string? after = null;
        Revision? start = null;
        DoozerPage page;
        do
        {
            page = await doozer.ReadPageAsync(glob, after, PageFiles, default, cancellationToken).ConfigureAwait(false);
            start ??= page.Revision;
            var orphans = new List<string>();
            foreach (var file in page.Entries)
            {
                after = file.Path;

                // Each directory is listed only once, so the list may lack the batch of a newer mark.
                if (file.Revision <= start && !await HasBatchAsync(file.Path, cancellationToken).ConfigureAwait(false))
                {
                    orphans.Add(file.Path);
                }
            }

            hasFound |= orphans.Count > 0;
            var deletions = orphans.Chunk(FilesPerDeletion)
                .Select(paths => doozer.CommitAsync(AppliedMarks.CreateDeletion(files, paths), null, cancellationToken));
            await Task.WhenAll(deletions).ConfigureAwait(false);
        }
        while (page.HasMore);

        return hasFound;
    }

    private async ValueTask<bool> HasBatchAsync(string marks, CancellationToken cancellationToken)
    {
        var queued = StreamFiles.FindMarkedBatch(marks)!;
        return await IsListedAsync(queued, cancellationToken).ConfigureAwait(false)
            || await IsListedAsync(files.FailedPathOf(queued), cancellationToken).ConfigureAwait(false);
    }

    private async ValueTask<bool> IsListedAsync(string path, CancellationToken cancellationToken)
    {
        var directory = DoozerPath.Parent(path);
        if (!_directories.TryGetValue(directory, out var names))
        {
            names = await ListAsync(directory, cancellationToken).ConfigureAwait(false);
            _directories.Add(directory, names);
        }

        return names.Contains(path[(directory.Length + 1)..]);
    }

    private async Task<HashSet<string>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        try
        {
            return [.. await doozer.ListAsync(directory, default, cancellationToken).ConfigureAwait(false)];
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.NoEntry)
        {
            // An empty directory does not exist.
            return [];
        }
    }
}
