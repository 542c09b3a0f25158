using System.Reflection;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// The event loop. It runs as a work item on a thread pool with one worker, and takes the next event only when no other work item
/// is queued. Continuations, channels and Task.Run therefore run in a repeatable order without a seam in the shipping code.
/// </summary>
internal sealed class Scheduler : IThreadPoolWorkItem
{
    private const BindingFlags Private = BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;
    private readonly PriorityQueue<Action, (TimeSpan At, long Order)> _events = new();
    private readonly TaskCompletionSource _stopped = new();
    private long _order;
    private bool _isStopping;

    public TimeSpan Now { get; private set; }

    /// <summary>A hash of the time of every event and of every note.</summary>
    public ulong Hash { get; private set; }

    public static void UseSinglePoolThread()
    {
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new InvalidOperationException(
                "The thread pool cannot be limited to one worker, so runs would not be repeatable.");
        }
    }

    /// <summary>
    /// Seeds <see cref="Random.Shared"/> for this thread. The client draws backoff times and lease ids from it.
    /// </summary>
    public static void SeedSharedRandom(Random source)
    {
        _ = Random.Shared.Next();
        var state = Random.Shared.GetType().GetField("t_random", Private)?.GetValue(null)
            ?? throw new InvalidOperationException("This runtime implements Random.Shared differently; update SeedSharedRandom.");
        foreach (var name in (string[])["_s0", "_s1", "_s2", "_s3"])
        {
            state.GetType().GetField(name, Private)!.SetValue(state, (ulong)source.NextInt64());
        }
    }

    public void After(TimeSpan delay, Action action) => _events.Enqueue(action, (Now + delay, _order++));

    public void Mix(long value) => Hash = (Hash ^ (ulong)value) * 1099511628211;

    public void Stop() => _isStopping = true;

    /// <summary>Blocks the calling thread, which must not belong to the pool, until the run stops.</summary>
    public void Run()
    {
        ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        _stopped.Task.GetAwaiter().GetResult();
    }

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            while (ThreadPool.PendingWorkItemCount == 0)
            {
                if (_isStopping || !_events.TryDequeue(out var action, out var due))
                {
                    _stopped.SetResult();
                    return;
                }

                Now = due.At;
                Mix(Now.Ticks);
                action();
            }

            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
        catch (Exception exception)
        {
            _stopped.SetException(exception);
        }
    }
}
