namespace Orleans.Doozer;

/// <summary>Supports loops that read the store again after each change.</summary>
internal static class ChangeSignal
{
    /// <summary>Waits until a condition holds, and tests it after each matching change. The wait survives outages.</summary>
    public static async Task WaitUntilAsync(
        this IDoozer doozer, string glob, Func<Task<bool>> condition, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var read = await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                if (await condition().ConfigureAwait(false))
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
