namespace Orleans.Doozer;

/// <summary>Supports loops that read the store again after each change.</summary>
internal static class ChangeSignal
{
    /// <summary>Waits until a condition holds, and tests it after each matching change. The wait survives outages.</summary>
    public static Task WaitUntilAsync(
        this IDoozer doozer, string glob, Func<Task<bool>> condition, CancellationToken cancellationToken) =>
        doozer.WaitWhileBlockedAsync(async _ => await condition().ConfigureAwait(false) ? null : glob, cancellationToken);

    /// <summary>Waits until nothing blocks the caller. The wait survives outages.</summary>
    /// <param name="doozer">The store.</param>
    /// <param name="findBlocker">
    /// Reads the store at the given revision or a later one. It returns the glob of files that must change first, or null.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async Task WaitWhileBlockedAsync(
        this IDoozer doozer, Func<Revision, Task<string?>> findBlocker, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var read = await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                if (await findBlocker(read).ConfigureAwait(false) is not { } glob)
                {
                    return;
                }

                await doozer.WaitForChangeAsync(glob, read.Next, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
            {
                // The client has logged the outage, and has waited for its request timeout.
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>
    /// Waits until a matching file changes, or until the caller's view is stale because the history was compacted or the store
    /// was replaced.
    /// </summary>
    public static async Task WaitForChangeAsync(
        this IDoozer doozer, string glob, Revision from, CancellationToken cancellationToken)
    {
        try
        {
            await doozer.WaitAsync(glob, from, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerTooLateException)
        {
            // The caller's next read returns the current state.
        }
    }
}
