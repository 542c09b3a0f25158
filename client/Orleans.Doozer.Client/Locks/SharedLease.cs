namespace Orleans.Doozer;

/// <summary>
/// Manages the one lease to which all of a client's locks are bound. The first lock requests it, and after it is lost the next
/// lock requests a new one.
/// </summary>
internal sealed class SharedLease(Func<Task<Lease>> acquire, ReleaseTimeout releaseTimeout) : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly HashSet<Lease> _retired = [];
    private readonly Dictionary<Lease, int> _users = []; // The number of locks that use each lease.
    private Task<Lease>? _current;
    private bool _isDisposed;

    /// <summary>Returns the lease for one more lock. The caller must pass it to <see cref="ReturnAsync"/> later.</summary>
    public async Task<Lease> RentAsync(CancellationToken cancellationToken)
    {
        for (var isFirst = true; ; isFirst = false)
        {
            var pending = GetAsync(out var isNew);
            Lease lease;
            try
            {
                lease = await pending.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (Exception exception)
                when (isFirst && !isNew && exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
            {
                // The request that timed out was started by an earlier acquisition, so this one gets its own attempt.
                continue;
            }

            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, typeof(IDoozer));
                if (!lease.Lost.IsCancellationRequested && !_retired.Contains(lease))
                {
                    _users[lease] = _users.GetValueOrDefault(lease) + 1;
                    return lease;
                }
            }
        }
    }

    /// <summary>
    /// Records that a lock no longer uses its lease. <paramref name="isClean"/> is false if an untracked file may still be bound
    /// to the lease, which is then revoked when its last lock is released.
    /// </summary>
    public async Task ReturnAsync(Lease lease, bool isClean)
    {
        lock (_lock)
        {
            if (!isClean)
            {
                _retired.Add(lease);
                _current = _current is { IsCompletedSuccessfully: true } && _current.Result == lease ? null : _current;
            }

            if (--_users[lease] > 0)
            {
                return;
            }

            _users.Remove(lease);
            if (!_retired.Remove(lease))
            {
                return;
            }
        }

        await lease.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Revokes the lease if no lock uses it. The next lock requests a new one.</summary>
    public async Task RevokeIfIdleAsync()
    {
        Task<Lease> idle;
        lock (_lock)
        {
            if (_users.Count > 0 || _current is not { IsCompletedSuccessfully: true })
            {
                return;
            }

            (idle, _current) = (_current, null);
        }

        await Lease.RevokeAsync(idle).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        List<Task<Lease>> leases;
        lock (_lock)
        {
            // This includes leases that were replaced but are still used by locks.
            leases = [.. _users.Keys.Select(Task.FromResult)];
            if (_current is not null && !_isDisposed)
            {
                leases.Add(_current);
            }

            _isDisposed = true;
        }

        // The wait is bounded, because a pending grant may never complete while the cluster is unreachable.
        await releaseTimeout.WaitAsync(Task.WhenAll(leases.Select(Lease.RevokeAsync)))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<Lease> GetAsync(out bool isNew)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, typeof(IDoozer));
            var isUsable = _current is { IsCompleted: false }
                || (_current is { IsCompletedSuccessfully: true } && !_current.Result.Lost.IsCancellationRequested);
            isNew = !isUsable;
            if (isNew)
            {
                _current = acquire();

                // The caller may stop waiting, and a failure must not surface as an unobserved exception.
                _ = ObserveAsync(_current);
            }

            return _current!;
        }
    }

    private static async Task ObserveAsync(Task pending) => await pending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
