namespace Orleans.Doozer;

/// <summary>
/// Represents a held lock. Dispose it to release it. If this process crashes, the lock is released when its lease expires.
/// </summary>
public interface IDoozerLock : IAsyncDisposable
{
    /// <summary>Gets the name with which the lock was requested.</summary>
    string Name { get; }

    /// <summary>
    /// Gets the fencing token, which increases with each acquisition. Send it with each write to other systems, and have them
    /// reject lower tokens.
    /// </summary>
    Revision Token { get; }

    /// <summary>
    /// Gets a token that is canceled when the lock is lost, before another client can acquire it. Stop the protected work then.
    /// If an operator breaks the lock, the cancellation may come a few seconds late.
    /// </summary>
    CancellationToken Lost { get; }

    /// <summary>Gets the lock's lease, for ephemeral files that should be deleted with it.</summary>
    LeaseId Lease { get; }

    /// <summary>
    /// Begins a transaction that the store applies only while this lock is held, however late it arrives. Otherwise its result
    /// reports that it did not succeed.
    /// </summary>
    TransactionBuilder Transaction();
}
