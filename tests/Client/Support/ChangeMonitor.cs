using System.Runtime.CompilerServices;

namespace Orleans.Doozer.Testing;

/// <summary>Lets a test wait for a condition without polling. The owner of the state reports each change.</summary>
internal sealed class ChangeMonitor
{
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes with the next change. Read it before the state, so that no change is missed.</summary>
    public Task Next => Volatile.Read(ref _changed).Task;

    /// <summary>Makes the waiters evaluate their conditions again.</summary>
    public void Notify() =>
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Waits until a condition holds.</summary>
    /// <exception cref="TimeoutException">The condition did not hold within <see cref="TestTimes.Hang"/>.</exception>
    public async Task UntilAsync(Func<bool> condition, [CallerArgumentExpression(nameof(condition))] string description = "")
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        for (var next = Next; !condition(); next = Next)
        {
            try
            {
                await next.WaitAsync(timeout.Token);
            }
            catch (OperationCanceledException)
            {
                throw new TimeoutException($"the test timed out waiting for: {description}");
            }
        }
    }
}
