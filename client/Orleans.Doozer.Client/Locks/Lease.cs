namespace Orleans.Doozer;

/// <summary>
/// Renews a lease. The client measures the TTL from before each request was sent and uses only 80% of it, so the lease expires
/// here before it does in the store, even if the clocks run at different rates.
/// </summary>
internal sealed class Lease : IDoozerLease
{
    private const double UsableTtlFraction = 0.8;

    // A lease that was lost in an outage is revoked afterward, provided that the outage is no longer than this.
    private static readonly TimeSpan RevokeTimeout = TimeSpan.FromHours(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private readonly IDoozer _doozer;
    private readonly TimeProvider _time;
    private readonly TimeSpan _ttl;
    private readonly Revision _granted;
    private readonly Heartbeat _heartbeat;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task<bool> _renewing;

    /// <summary>
    /// Starts renewing a granted lease. <paramref name="granted"/> is the revision of its file, and <paramref name="sent"/> is
    /// the timestamp at which it was requested. A lease that protects no exclusive work can do without
    /// <paramref name="expiresLocally"/>; it is then lost only when the store reports so. Such a lease proves that the process
    /// serves, so it is not renewed while the thread pool is starved.
    /// </summary>
    public Lease(
        IDoozer doozer, LeaseId id, Revision granted, TimeSpan ttl, long sent, TimeProvider time, bool expiresLocally = true)
    {
        (_doozer, Id, _granted, _ttl, _time) = (doozer, id, granted, ttl, time);
        Validity = new(expiresLocally ? ttl * UsableTtlFraction : null, sent, time, stalls: (doozer as ILockStore)?.Stalls);
        _heartbeat = new Heartbeat.Renewal(id, Validity, RenewalInterval);

        // The keeper's timestamps mean nothing to another clock.
        Keeper = expiresLocally && time == TimeProvider.System ? (doozer as ILockStore)?.Keeper : null;
        Keeper?.Add(_heartbeat);
        _renewing = BackgroundWork.Run(() => RenewAsync(sent));
    }

    public LeaseId Id { get; }

    public CancellationToken Lost => Validity.Lost;

    public Validity Validity { get; }

    /// <summary>Gets the keeper that renews this lease while the thread pool is starved, or null if there is none.</summary>
    public LeaseKeeper? Keeper { get; }

    /// <summary>Gets the renewal interval, which allows three attempts before the lease is lost.</summary>
    public TimeSpan RenewalInterval => _ttl / 4;

    /// <summary>Gets the part of the TTL that is left since the latest confirmed renewal.</summary>
    public TimeSpan Remaining => _ttl - Validity.Age;

    /// <summary>Requests a lease. If the wait is canceled, a lease that is granted later is revoked immediately.</summary>
    public static async Task<Lease> AcquireAsync(
        IDoozer doozer, TimeSpan ttl, string owner, TimeProvider time, CancellationToken cancellationToken,
        bool expiresLocally = true)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var pending = GrantAsync(doozer, ttl, owner, time, expiresLocally);
        try
        {
            return await pending.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _ = RevokeAsync(pending);
            throw;
        }
    }

    /// <summary>Revokes a lease whose grant may still be pending.</summary>
    public static async Task RevokeAsync(Task<Lease> pending)
    {
        await ((Task)pending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (pending.IsCompletedSuccessfully)
        {
            await pending.Result.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Revokes the lease, which immediately deletes all files that are bound to it.</summary>
    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        Keeper?.Remove(_heartbeat);
        await _stop.CancelAsync().ConfigureAwait(false);
        if (!await _renewing.ConfigureAwait(false))
        {
            // Lost is canceled first, because other clients can acquire the lease's locks as soon as the store revokes it.
            var canceling = Validity.LoseAsync();
            var deleting = DeleteAsync(_doozer, Id, _granted, _time);
            await ILockStore.ReleaseTimeoutOf(_doozer, _time).WaitAsync(deleting).ConfigureAwait(false);
            await canceling.ConfigureAwait(false);
        }
    }

    private static async Task<Lease> GrantAsync(IDoozer doozer, TimeSpan ttl, string owner,
        TimeProvider time, bool expiresLocally)
    {
        while (true)
        {
            // The store's TTL starts at the grant, which can be long before the response if the request was retried.
            var sent = time.GetTimestamp();
            var id = LeaseId.Create();
            var granted = await doozer.If(id.Path).IsMissing()
                .Set(id.Path, LeaseFile.Format(ttl, owner))
                .CommitAsync().ConfigureAwait(false);
            if (granted.Succeeded && time.GetElapsedTime(sent) < ttl * UsableTtlFraction)
            {
                return new Lease(doozer, id, granted.Revision, ttl, sent, time, expiresLocally);
            }
        }
    }

    /// <summary>
    /// Deletes a lease as soon as the store responds. After an outage, the new leader would otherwise restart the full TTL, and
    /// the lease's locks would stay unavailable for that long.
    /// </summary>
    public static async Task DeleteAsync(IDoozer doozer, LeaseId id, Revision granted, TimeProvider time)
    {
        using var timeout = new CancellationTokenSource(RevokeTimeout, time);
        while (!timeout.IsCancellationRequested)
        {
            try
            {
                await doozer.DeleteAsync(id.Path, granted, timeout.Token).ConfigureAwait(false);
                return;
            }
            catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
            {
                await Task.Delay(RetryDelay, time, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception)
                when (exception is DoozerException or ObjectDisposedException or OperationCanceledException)
            {
                // The lease is already gone, or will expire because it is no longer renewed.
                return;
            }
        }
    }

    /// <summary>Renews the lease until it is lost or disposed.</summary>
    /// <returns>True if the lease was lost, in which case the caller does not need to revoke it.</returns>
    private async Task<bool> RenewAsync(long sent)
    {
        while (!Lost.IsCancellationRequested)
        {
            // After a slow response, as in an outage, most of the TTL may be used up, so the renewal is sent immediately.
            if (RenewalInterval - _time.GetElapsedTime(sent) is { Ticks: > 0 } pause)
            {
                await Task.Delay(pause, _time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            if (_stop.IsCancellationRequested)
            {
                return false;
            }

            try
            {
                using var timeout = new CancellationTokenSource(RenewalInterval, _time);
                using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stop.Token);
                sent = _time.GetTimestamp();
                var remaining = await _doozer.AskLeasesAsync([Id], prolong: true, either.Token).ConfigureAwait(false);
                if (remaining[0] is null)
                {
                    await Validity.LoseAsync().ConfigureAwait(false);
                    return true;
                }

                Validity.Confirm(sent);
            }
            catch (DoozerException exception) when (exception.Code == DoozerErrorCode.AccessDenied)
            {
                // The client's access was revoked, so the lease can no longer be renewed.
                await Validity.LoseAsync().ConfigureAwait(false);
                return true;
            }
            catch (Exception exception)
                when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
            {
                // The next attempt may succeed in time. If none does, the timer cancels Lost.
            }
        }

        // The tokens of some locks may still wait for a thread, and the revocation must not overtake them.
        _ = Validity.LoseAsync();
        _ = DeleteAsync(_doozer, Id, _granted, _time);
        return true;
    }
}
