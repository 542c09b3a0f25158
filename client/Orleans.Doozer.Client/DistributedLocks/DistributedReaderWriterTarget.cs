using Medallion.Threading;

namespace Orleans.Doozer;

/// <summary>Implements DistributedLock's reader-writer lock with the shared and exclusive modes of one lock.</summary>
internal sealed class DistributedReaderWriterTarget(DistributedTarget shared, DistributedTarget exclusive)
    : IDistributedReaderWriterLock
{
    public string Name => exclusive.Name;

    public IDistributedSynchronizationHandle? TryAcquireReadLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        shared.TryAcquire(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireReadLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        shared.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireReadLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        shared.TryAcquireAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireReadLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        shared.AcquireAsync(timeout, cancellationToken);

    public IDistributedSynchronizationHandle? TryAcquireWriteLock(TimeSpan timeout, CancellationToken cancellationToken) =>
        exclusive.TryAcquire(timeout, cancellationToken);

    public IDistributedSynchronizationHandle AcquireWriteLock(TimeSpan? timeout, CancellationToken cancellationToken) =>
        exclusive.Acquire(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle?> TryAcquireWriteLockAsync(
        TimeSpan timeout, CancellationToken cancellationToken) =>
        exclusive.TryAcquireAsync(timeout, cancellationToken);

    public ValueTask<IDistributedSynchronizationHandle> AcquireWriteLockAsync(
        TimeSpan? timeout, CancellationToken cancellationToken) =>
        exclusive.AcquireAsync(timeout, cancellationToken);
}
