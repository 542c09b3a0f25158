namespace Orleans.Doozer.Runtime;

/// <summary>
/// Runs work that may wait for the disk outside the thread pool, because a blocked pool starves Orleans' probes. Work never waits
/// for other work: it gets an idle thread, or a new one.
/// </summary>
internal sealed class BlockingWork : TaskScheduler
{
    // Starting a thread takes longer than most of the work, which recurs many times a second under load.
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(2);
    private static readonly BlockingWork Scheduler = new();

    private readonly Queue<Task> _tasks = [];
    private int _idleThreads;

    public static Task<T> RunAsync<T>(Func<T> work) => Task.Factory.StartNew(
        work, CancellationToken.None, TaskCreationOptions.RunContinuationsAsynchronously | TaskCreationOptions.HideScheduler,
        Scheduler);

    protected override void QueueTask(Task task)
    {
        lock (_tasks)
        {
            _tasks.Enqueue(task);
            if (_tasks.Count <= _idleThreads)
            {
                Monitor.Pulse(_tasks);
                return;
            }
        }

        new Thread(Run) { IsBackground = true, Name = "doozer-disk" }.UnsafeStart();
    }

    protected override bool TryExecuteTaskInline(Task task, bool taskWasPreviouslyQueued) => false;

    protected override IEnumerable<Task>? GetScheduledTasks() => null;

    private void Run()
    {
        while (TryRunNext())
        {
        }
    }

    private bool TryRunNext()
    {
        Task? task;
        lock (_tasks)
        {
            _idleThreads++;
            if (_tasks.Count == 0)
            {
                Monitor.Wait(_tasks, IdleTime);
            }

            _idleThreads--;
            if (!_tasks.TryDequeue(out task))
            {
                return false;
            }
        }

        // A task for which no thread could start has failed already, and is skipped.
        _ = TryExecuteTask(task);
        return true;
    }
}
