using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>Extends <see cref="IDoozer"/> with the members that a lock queue needs.</summary>
internal interface ILockStore : IDoozer
{
    /// <summary>
    /// Gets how long the store may take to report whether a lock is held, which usually takes milliseconds. No response is an
    /// error and not a failed acquisition, because the lock may be free.
    /// </summary>
    TimeSpan LockResponseTimeout => TimeSpan.FromSeconds(3);

    /// <summary>Gets the client's clock.</summary>
    TimeProvider Time => TimeProvider.System;

    /// <summary>Gets the client's timeout for releasing locks and leases.</summary>
    ReleaseTimeout ReleaseTimeout { get; }

    /// <summary>Gets the monitor of the application's callbacks on the tokens of locks and leases.</summary>
    StallMonitor Stalls { get; }

    /// <summary>Gets the keeper of the client's leases, or null if the client knows no client port.</summary>
    LeaseKeeper? Keeper => null;

    /// <summary>Gets whether a wait without a timeout continues while the store is unreachable.</summary>
    bool WaitsThroughOutages => false;

    /// <summary>
    /// Lists the names that precede a name in a directory, nearest first, and returns the revision that was read, which is
    /// <paramref name="from"/> or later. With <paramref name="mayWait"/>, the node waits briefly for a list below the limit.
    /// </summary>
    Task<ListReply> ListBeforeAsync(
        string path, string name, int limit, Revision from, bool mayWait, CancellationToken cancellationToken);

    /// <summary>Creates the exception for a store that did not report in time whether a lock is free.</summary>
    DoozerUnavailableException CreateNoResponseException(LockTarget target);

    /// <summary>Returns the store's release timeout, or a new one for an application's own wrapper of a client.</summary>
    static ReleaseTimeout ReleaseTimeoutOf(IDoozer doozer, TimeProvider time) =>
        (doozer as ILockStore)?.ReleaseTimeout ?? new(time);

    /// <summary>Returns the store's clock, or the system's for an application's own wrapper of a client.</summary>
    static TimeProvider TimeOf(IDoozer doozer) => (doozer as ILockStore)?.Time ?? TimeProvider.System;
}
