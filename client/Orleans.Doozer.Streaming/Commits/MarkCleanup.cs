namespace Orleans.Doozer.Streaming;

/// <summary>Deletes the <see cref="AppliedMarks"/> of the batches that have left their queues.</summary>
internal sealed class MarkCleanup(IDoozer doozer, StreamFiles files)
{
    private const int FilesPerDeletion = DoozerTransaction.MaxParts / 2;
    private const int PageFiles = 8 * FilesPerDeletion;

    private readonly Dictionary<string, HashSet<string>> _queues = new(StringComparer.Ordinal);

    /// <summary>Makes one pass. If a batch returns to its queue meanwhile, some marks remain for the next pass.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var glob = $"{AppliedMarks.RootOf(files)}/*/*/*";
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

                // Each queue is listed only once, so the list may lack the batch of a newer mark.
                if (file.Revision <= start && !await IsQueuedAsync(file.Path, cancellationToken).ConfigureAwait(false))
                {
                    orphans.Add(file.Path);
                }
            }

            var deletions = orphans.Chunk(FilesPerDeletion)
                .Select(paths => doozer.CommitAsync(AppliedMarks.CreateDeletion(files, paths), null, cancellationToken));
            await Task.WhenAll(deletions).ConfigureAwait(false);
        }
        while (page.HasMore);
    }

    private async ValueTask<bool> IsQueuedAsync(string marks, CancellationToken cancellationToken)
    {
        var batch = AppliedMarks.BatchOf(files, marks);
        var queue = DoozerPath.Parent(batch);
        if (!_queues.TryGetValue(queue, out var names))
        {
            names = await ListAsync(queue, cancellationToken).ConfigureAwait(false);
            _queues.Add(queue, names);
        }

        return names.Contains(batch[(queue.Length + 1)..]);
    }

    private async Task<HashSet<string>> ListAsync(string queue, CancellationToken cancellationToken)
    {
        try
        {
            return [.. await doozer.ListAsync(queue, default, cancellationToken).ConfigureAwait(false)];
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.NoEntry)
        {
            // An empty queue has no directory.
            return [];
        }
    }
}
