using Medallion.Threading;

namespace Orleans.Doozer;

/// <summary>
/// Provides Doozer locks through the DistributedLock interfaces. Cast a handle to <see cref="DoozerLockHandle"/> to get its
/// fencing token. As in DistributedLock, the empty string is a valid name.
/// </summary>
public sealed class DoozerLockProvider(IDoozer doozer)
    : IDistributedLockProvider, IDistributedReaderWriterLockProvider, IDistributedSemaphoreProvider
{
    /// <inheritdoc/>
    public IDistributedLock CreateLock(string name) =>
        new DistributedTarget(doozer, LockTarget.Exclusive(name, mayBeEmpty: true));

    /// <inheritdoc/>
    public IDistributedReaderWriterLock CreateReaderWriterLock(string name) =>
        new DistributedReaderWriterTarget(
            new(doozer, LockTarget.Shared(name, mayBeEmpty: true)), new(doozer, LockTarget.Exclusive(name, mayBeEmpty: true)));

    /// <inheritdoc/>
    public IDistributedSemaphore CreateSemaphore(string name, int maxCount) =>
        new DistributedTarget(doozer, LockTarget.Semaphore(name, maxCount, mayBeEmpty: true));
}
