using Medallion.Threading;

namespace Orleans.Doozer;

/// <summary>Represents a lock acquired through the DistributedLock interfaces.</summary>
public sealed class DoozerLockHandle : IDistributedSynchronizationHandle
{
    private readonly IDoozerLock _held;
    private volatile bool _isDisposed;

    internal DoozerLockHandle(IDoozerLock held) => _held = held;

    /// <summary>Releases the lock of an abandoned handle, as DistributedLock specifies.</summary>
    ~DoozerLockHandle() => _ = RevocableLock.RevokeAndReleaseAsync(RevocableLock.From(_held), _held.DisposeAsync);

    /// <summary>Gets the underlying lock, which provides the fencing token and writes conditional on holding the lock.</summary>
    public IDoozerLock Lock => _held;

    /// <inheritdoc/>
    /// <exception cref="ObjectDisposedException">The handle is disposed.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            return _held.Lost;
        }
    }

    /// <summary>Releases the lock and blocks until the release completes.</summary>
    public void Dispose()
    {
        Task.Run(async () => await DisposeAsync().ConfigureAwait(false)).GetAwaiter().GetResult();
        GC.SuppressFinalize(this);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        _isDisposed = true;
        GC.SuppressFinalize(this);
        return _held.DisposeAsync();
    }
}
