using System.Collections.Concurrent;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Lets a test wait for an event in a grain.</summary>
public sealed class Signals
{
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _signals = [];

    public Task Raise(string name)
    {
        Find(name).TrySetResult();
        return Task.CompletedTask;
    }

    public Task WaitAsync(string name) => Find(name).Task.WaitAsync(TestTimes.Hang);

    private TaskCompletionSource Find(string name) =>
        _signals.GetOrAdd(name, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}
