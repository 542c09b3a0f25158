using System.Collections.Concurrent;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Runs a call and its continuations on the waiting thread, so that an input is reproducible.</summary>
/// <param name="time">The clock, which advances when no work is queued.</param>
internal sealed class SingleThread(FakeTimeProvider time) : SynchronizationContext
{
    // Each step waits a real millisecond for work on other threads, so this guard against a hang lasts at least 30 s.
    private const int MaxSteps = 30_000;
    private static readonly TimeSpan Quiet = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);
    private readonly ConcurrentQueue<(SendOrPostCallback Work, object? State)> _work = [];
    private readonly AutoResetEvent _posted = new(false);
    private readonly int _thread = Environment.CurrentManagedThreadId;

    public override void Post(SendOrPostCallback d, object? state)
    {
        _work.Enqueue((d, state));
        if (Environment.CurrentManagedThreadId != _thread)
        {
            _posted.Set();
        }
    }

    public override SynchronizationContext CreateCopy() => this;

    /// <exception cref="TimeoutException">The call does not complete.</exception>
    public T Run<T>(Func<Task<T>> call)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            var running = call();
            for (var steps = 0; !running.IsCompleted || !_work.IsEmpty;)
            {
                if (_work.TryDequeue(out var next))
                {
                    next.Work(next.State);
                }
                else if (!_posted.WaitOne(Quiet))
                {
                    time.Advance(++steps < MaxSteps ? Step : throw new TimeoutException("the connection did not close"));
                }
            }

            return running.GetAwaiter().GetResult();
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }
}
