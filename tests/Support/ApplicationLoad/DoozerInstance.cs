using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Orleans.Doozer.ApplicationLoad;

/// <summary>Uses Doozer's recipes and its configuration provider.</summary>
public class DoozerInstance(IDoozer doozer, SemaphoreSlim changes) : ISemaphoreInstance
{
    public Task PutAsync(string key, string value) => doozer.SetAsync(key, value, Revision.Clobber);

    public Task IncrementAsync(string key) => new Counter(doozer, key).AddAsync(1);

    public async Task LockAndUnlockAsync(string name)
    {
        await using var held = await doozer.AcquireLockAsync(name);
    }

    public async Task HoldAsync(LockTarget target, TimeSpan duration)
    {
        await using var held = await doozer.AcquireLockAsync(target);
        await Task.Delay(duration);
    }

    public async Task StartWatchingAsync(string key)
    {
        var now = await doozer.RevisionAsync();

        // The workload times out if the watch fails.
        _ = ReportAsync(doozer.WatchAsync(key, now.Next));
    }

    public async Task StartFollowingSettingsAsync(string directory)
    {
        // Building a configuration blocks its thread.
        var settings = await Task.Factory.StartNew(
            new ConfigurationBuilder().AddDoozer(doozer, directory).Build,
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        ChangeToken.OnChange(settings.GetReloadToken, () => changes.Release());
    }

    private async Task ReportAsync(IAsyncEnumerable<DoozerEvent> watch)
    {
        await foreach (var _ in watch)
        {
            changes.Release();
        }
    }
}
