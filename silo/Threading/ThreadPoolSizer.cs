using System.Runtime.CompilerServices;

namespace Doozer.Silo.Threading;

/// <summary>
/// Limits the thread pool to half of the processors while it keeps up, and expands it while work waits.
/// </summary>
/// <remarks>
/// A message passes through about six work items. Queuing one wakes a spare thread, although the current thread is about to
/// become free, and that wake-up costs more than the work item. The other processors serve the journal, the sockets and the
/// kernel. However, a read from a slow disk can block a pool thread, and .NET would add a thread only after 500 ms or more,
/// which exceeds the election timeout.
/// </remarks>
internal sealed class ThreadPoolSizer
{
    // Probes and heartbeats need a thread while others are blocked.
    private const int MinExpandedThreads = 4;

    // Together with the heartbeat interval, these must stay well below the election timeout of 300 ms.
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxQueueDelay = TimeSpan.FromMilliseconds(10);
    private readonly IWorkerPool _pool;
    private readonly int _limitedThreads;
    private readonly int _expandedThreads;
    private bool _isLimited;
    private bool _isStarted;

    /// <summary>Expands the pool, because a node's startup has long work items.</summary>
    public ThreadPoolSizer(IWorkerPool pool, int processors)
    {
        (_pool, _limitedThreads, _expandedThreads) = (pool, Math.Max(1, processors / 2), Math.Max(MinExpandedThreads, processors));
        _pool.Expand(_expandedThreads);
    }

    /// <summary>Starts the checks, which continue until the process exits. Later calls have no effect.</summary>
    public void Start()
    {
        // Under the JIT, the first use of any feature blocks a thread while it is compiled, so the pool stays expanded.
        if (!RuntimeFeature.IsDynamicCodeSupported && !Interlocked.Exchange(ref _isStarted, true))
        {
            // A timer would not do, because its callback needs a pool thread.
            new Thread(Run) { IsBackground = true, Name = "doozer-pool" }.UnsafeStart();
        }
    }

    /// <summary>Limits the pool if a thread would be idle at the limit, and expands it if queued work does not start.</summary>
    public void Check()
    {
        var hasSpareThread = _pool.BusyThreads < _limitedThreads;
        if (!_isLimited && hasSpareThread)
        {
            _pool.Limit(_limitedThreads);
            _isLimited = true;
        }
        else if (_isLimited && !hasSpareThread && !_pool.RunsWorkWithin(MaxQueueDelay))
        {
            _pool.Expand(_expandedThreads);
            _isLimited = false;
        }
    }

    private void Run()
    {
        while (true)
        {
            Thread.Sleep(CheckInterval);
            try
            {
                Check();
            }
            catch (OutOfMemoryException)
            {
                // The node's own work reports the shortage with a remedy. An exception here would abort the process first.
            }
        }
    }
}
