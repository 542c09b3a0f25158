namespace Orleans.Doozer;

/// <summary>Blocks processes until it is opened. The barrier is closed while its file exists.</summary>
/// <param name="doozer">The store.</param>
/// <param name="path">The barrier's file.</param>
public sealed class Barrier(IDoozer doozer, string path)
{
    /// <summary>Closes the barrier if it is open.</summary>
    public Task CloseAsync(CancellationToken cancellationToken = default) =>
        doozer.If(path).IsMissing().Set(path, default).CommitAsync(cancellationToken);

    /// <summary>Opens the barrier, which releases all waiters.</summary>
    public Task OpenAsync(CancellationToken cancellationToken = default) =>
        doozer.Transaction().Delete(path).CommitAsync(cancellationToken);

    /// <summary>Waits until the barrier is open, or has been opened since this call found it closed.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken = default)
    {
        if (await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false) is not { } file)
        {
            return;
        }

        var closed = file.Revision;
        var seen = closed;
        while (true)
        {
            try
            {
                var change = await doozer.WaitAsync(path, seen.Next, cancellationToken).ConfigureAwait(false);
                if (change.Kind == DoozerEventKind.Delete)
                {
                    return;
                }

                closed = change.Revision;
                seen = closed;
            }
            catch (DoozerTooLateException)
            {
                seen = await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                var current = await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);

                // Closing writes only a missing file, so a newer one implies a deletion that has left the history.
                if (current is null || current.Revision > closed)
                {
                    return;
                }
            }
        }
    }
}
