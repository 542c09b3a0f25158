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

    /// <summary>Waits until the barrier is open.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken = default)
    {
        while (await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false) is { } closed)
        {
            await doozer.WaitForChangeAsync(path, closed.Revision.Next, cancellationToken).ConfigureAwait(false);
        }
    }
}
