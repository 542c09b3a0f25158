namespace Orleans.Doozer.ApplicationLoad;

/// <summary>An instance whose system has semaphores, which etcd lacks.</summary>
public interface ISemaphoreInstance : IInstance
{
    /// <summary>Holds a lock, or one place of a semaphore, for the duration of a task.</summary>
    Task HoldAsync(LockTarget target, TimeSpan duration);
}
