namespace Orleans.Doozer;

/// <summary>Supports loops that read the store again after each change.</summary>
internal static class ChangeSignal
{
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
