namespace Orleans.Doozer.Streaming;

/// <summary>Deletes the records whose batches have left: after an operator's command, or after their reader has stopped.</summary>
internal sealed class RecordCleanup(IDoozer doozer, StreamFiles files)
{
    private const int PageFiles = 500;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await DeleteOrphansAsync($"{files.Blocked}/*/*/*", QueuedPathOf, cancellationToken).ConfigureAwait(false);
        for (var queue = 0; queue < StreamFiles.QueueCount; queue++)
        {
            // Each failed file has one directory, so the records need not be read while the numbers agree.
            var records = await doozer.StatAsync($"{files.Reasons}/{queue}", default, cancellationToken).ConfigureAwait(false);
            if (!records.IsDirectory)
            {
                continue;
            }

            var failed = await doozer.StatAsync(files.FailedOf(queue), default, cancellationToken).ConfigureAwait(false);
            if (!failed.IsDirectory || failed.Length < records.Length)
            {
                await DeleteOrphansAsync($"{files.Reasons}/{queue}/*/*", files.FailedPathOfRecord, cancellationToken)
                    .ConfigureAwait(false);
            }
        }
    }

    private string QueuedPathOf(string record) => files.Root + DoozerPath.Parent(record)[files.Blocked.Length..];

    private async Task DeleteOrphansAsync(string glob, Func<string, string> batchOf, CancellationToken cancellationToken)
    {
        string? after = null;
        DoozerPage page;
        do
        {
            page = await doozer.ReadPageAsync(glob, after, PageFiles, default, cancellationToken).ConfigureAwait(false);
            await Parallel.ForEachAsync(page.Entries, cancellationToken, DeleteIfOrphanedAsync).ConfigureAwait(false);
            after = page.Entries.LastOrDefault()?.Path;
        }
        while (page.HasMore);

        async ValueTask DeleteIfOrphanedAsync(DoozerEntry record, CancellationToken token)
        {
            if (!(await doozer.StatAsync(batchOf(record.Path), default, token).ConfigureAwait(false)).Exists)
            {
                await doozer.Transaction().Delete(record.Path).CommitAsync(token).ConfigureAwait(false);
            }
        }
    }
}
