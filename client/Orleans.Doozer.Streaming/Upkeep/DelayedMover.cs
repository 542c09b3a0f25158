namespace Orleans.Doozer.Streaming;

/// <summary>What a pass of a <see cref="DelayedMover"/> has left.</summary>
/// <param name="Revision">A revision that the pass has read. A batch that it has missed was written later.</param>
/// <param name="First">The path of the batch that is due next, or null if there is none.</param>
/// <param name="Remaining">The time until that batch is due.</param>
internal sealed record DelayedOutlook(Revision Revision, string? First, TimeSpan Remaining);

/// <summary>Moves a provider's due batches to their queues. It uses the store's clock, because a silo's may be wrong.</summary>
internal sealed class DelayedMover(IDoozer doozer, StreamFiles files)
{
    /// <summary>Moves all batches that have been due for some time. Returns null if another writer has changed one first.</summary>
    public async Task<DelayedOutlook?> RunAsync(TimeSpan grace, CancellationToken cancellationToken)
    {
        var glob = DelayedBatches.GlobOf(files);
        Revision? start = null;
        string? after = null;

        // The pages grow with the work, so that a pass reads few values that are not due.
        for (var limit = 1; ; limit = Math.Min(2 * limit, DelayedBatches.MaxMoved))
        {
            var page = await doozer.ReadPageAsync(glob, after, limit, default, cancellationToken).ConfigureAwait(false);
            start ??= page.Revision;
            if (page.Entries is not [.., var last])
            {
                return new(start.Value, null, TimeSpan.MaxValue);
            }

            var now = await doozer.GetTimeAsync(cancellationToken).ConfigureAwait(false) - grace;
            foreach (var move in DelayedBatches.PlanMoves(page.Entries, now))
            {
                if (!await TryMoveAsync(move, cancellationToken).ConfigureAwait(false))
                {
                    return null;
                }
            }

            foreach (var file in page.Entries)
            {
                if (StreamPath.TryParse(file.Path)?.Due is { } due && due > now)
                {
                    return new(start.Value, file.Path, due - now);
                }
            }

            after = last.Path;
        }
    }

    private async Task<bool> TryMoveAsync(DoozerTransaction move, CancellationToken cancellationToken)
    {
        try
        {
            return (await doozer.CommitAsync(move, null, cancellationToken).ConfigureAwait(false)).Succeeded;
        }
        catch (DoozerException refusal) when (refusal.IsFull)
        {
            // If another silo has moved a batch, a full store takes this move for a publication, because it would free nothing.
            foreach (var condition in move.If)
            {
                var file = await doozer.StatAsync(condition.Path, default, cancellationToken).ConfigureAwait(false);
                if (file.Revision != condition.Revision)
                {
                    return false;
                }
            }

            throw;
        }
    }
}
