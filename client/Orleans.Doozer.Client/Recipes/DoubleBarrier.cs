namespace Orleans.Doozer;

/// <summary>
/// Lets a group of processes start together and finish together. The group waits for a crashed process only until its lease
/// expires. The same group can use the barrier for any number of rounds.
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
        var entered = await doozer.Transaction().Append(Members, default, lease.Id)
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        await doozer.WaitUntilAsync(Ready, () => TryPassAsync(entered.Revision, cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        return entered.Revision;
    }

    /// <summary>Waits until all processes of this round have left.</summary>
    public async Task LeaveAsync(Revision place, CancellationToken cancellationToken = default)
    {
        await doozer.Transaction().Delete(DoozerWrite.AppendedPath(Members, place))
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        await doozer.WaitUntilAsync(Members + "/*", () => HaveAllLeftAsync(cancellationToken), cancellationToken)
            .ConfigureAwait(false);
    }

    /// <summary>Returns the revision of the latest opening, which admitted all entries below it.</summary>
    private async Task<Revision> ReadOpeningAsync(CancellationToken cancellationToken) =>
        (await doozer.StatAsync(Ready, cancellationToken: cancellationToken).ConfigureAwait(false)).Revision;

    /// <summary>Returns whether an entry is admitted, and opens the barrier if the group is complete.</summary>
    private async Task<bool> TryPassAsync(Revision place, CancellationToken cancellationToken)
    {
        if (await ReadOpeningAsync(cancellationToken).ConfigureAwait(false) > place)
        {
            return true;
        }

        var members = await doozer.StatAsync(Members, cancellationToken: cancellationToken).ConfigureAwait(false);
        if (members.Length < count)
        {
            return false;
        }

        // The condition prevents a delayed write from opening the next round.
        var entry = DoozerWrite.AppendedPath(Members, place);
        var opened = await doozer.If(entry).Exists().Set(Ready, default).CommitAsync(cancellationToken).ConfigureAwait(false);
        return opened.Succeeded;
    }

    /// <summary>Returns whether no admitted entry remains. A faster process may have entered the next round already.</summary>
    private async Task<bool> HaveAllLeftAsync(CancellationToken cancellationToken)
    {
        var opening = await ReadOpeningAsync(cancellationToken).ConfigureAwait(false);
        var oldest = await doozer.WalkAsync(Members + "/*", cancellationToken: cancellationToken)
            .FirstOrDefaultAsync(cancellationToken).ConfigureAwait(false);
        return oldest is null || oldest.Revision > opening;
    }
}
