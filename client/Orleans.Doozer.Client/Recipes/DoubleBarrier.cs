namespace Orleans.Doozer;

/// <summary>
/// Lets a group of processes start together and finish together. The group waits for a crashed process only until its lease
/// expires.
/// </summary>
/// <param name="doozer">The store.</param>
/// <param name="directory">The barrier's directory, which must contain nothing else.</param>
/// <param name="count">The number of processes.</param>
public sealed class DoubleBarrier(IDoozer doozer, string directory, int count)
{
    private string Members => directory + "/member";

    private string Ready => directory + "/ready";

    /// <summary>Waits until all processes have entered.</summary>
    /// <param name="lease">This process's lease, from <see cref="IDoozer.TakeLeaseAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The process's entry remains until the lease expires.</param>
    /// <returns>The entry to pass to <see cref="LeaveAsync"/>.</returns>
    public async Task<Revision> EnterAsync(IDoozerLease lease, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(lease);
        var entered = await doozer.Transaction().Append(Members, default, lease.Id).Read(Members)
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        if (entered.Found[0].Stat.Length >= count)
        {
            // The last process to enter opens the barrier, which stays open for processes that are slow to notice.
            await doozer.Transaction().Set(Ready, default).CommitAsync(cancellationToken).ConfigureAwait(false);
            return entered.Revision;
        }

        await doozer.WaitAsync(Ready, entered.Revision.Next, cancellationToken).ConfigureAwait(false);
        return entered.Revision;
    }

    /// <summary>Waits until all processes have left.</summary>
    public async Task LeaveAsync(Revision place, CancellationToken cancellationToken = default)
    {
        await doozer.Transaction().Delete(DoozerWrite.AppendedPath(Members, place))
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        while (true)
        {
            var read = await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            if (!(await doozer.StatAsync(Members, DoozerRead.At(read), cancellationToken).ConfigureAwait(false)).Exists)
            {
                return;
            }

            await doozer.WaitForChangeAsync(Members + "/*", read.Next, cancellationToken).ConfigureAwait(false);
        }
    }
}
