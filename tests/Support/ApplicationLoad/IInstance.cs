namespace Orleans.Doozer.ApplicationLoad;

/// <summary>One instance of an application. It releases the workload's semaphore for each change that it receives.</summary>
public interface IInstance
{
    Task PutAsync(string key, string value);

    Task LockAndUnlockAsync(string name);

    Task IncrementAsync(string key);

    Task StartWatchingAsync(string key);

    Task StartFollowingSettingsAsync(string directory);
}
