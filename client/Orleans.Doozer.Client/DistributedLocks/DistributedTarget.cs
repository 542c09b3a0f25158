using Medallion.Threading;

namespace Orleans.Doozer;

/// <summary>Implements the DistributedLock interfaces for a lock or semaphore. The synchronous methods block.</summary>
internal sealed class DistributedTarget(IDoozer doozer, LockTarget target) : IDistributedLock, IDistributedSemaphore
{
    public string Name => target.Name;

    public int MaxCount => target.MaxHolders;

    public IDistributedSynchronizationHandle? TryAcquire(TimeSpan timeout, CancellationToken cancellationToken) =>
        Task.Run(async () => await TryAcquireAsync(timeout, cancellationToken).ConfigureAwait(false), CancellationToken.None)
            .GetAwaiter().GetResult();

    public IDistributedSynchronizationHandle Acquire(TimeSpan? timeout, CancellationToken cancellationToken) =>
        Task.Run(async () => await AcquireAsync(timeout, cancellationToken).ConfigureAwait(false), CancellationToken.None)
            .GetAwaiter().GetResult();

    // DistributedLock throws for an invalid timeout from the call itself and not from the task, so these two are not async.
    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        CallDeadline.ValidateTimeout(timeout);
        return WaitAsync();

        async ValueTask<IDistributedSynchronizationHandle?> WaitAsync() =>
            await doozer.TryAcquireLockAsync(target, timeout, cancellationToken).ConfigureAwait(false) is { } held
                ? new DoozerLockHandle(held)
                : null;
    }

    public ValueTask<IDistributedSynchronizationHandle> AcquireAsync(TimeSpan? timeout, CancellationToken cancellationToken)
    {
        return RequireAsync(TryAcquireAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken));

        async ValueTask<IDistributedSynchronizationHandle> RequireAsync(ValueTask<IDistributedSynchronizationHandle?> attempt) =>
            await attempt.ConfigureAwait(false) ?? throw new TimeoutException(
                $"Timed out after {timeout} waiting for the lock '{Name}'. The first file in {target.Path} names its holder.");
    }
}
