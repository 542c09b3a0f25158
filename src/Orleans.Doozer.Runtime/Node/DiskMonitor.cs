using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Polls the journal once for all stores. A hung disk cannot raise an event itself.</summary>
internal sealed class DiskMonitor : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    private readonly ITimer _timer;
    private volatile TaskCompletionSource _problem = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public DiskMonitor(IJournal journal, TimeProvider time) =>
        _timer = time.CreateTimer(_ => Check(journal), null, Interval, Interval);

    /// <summary>Gets a task that completes at the next check that finds the disk full or failing.</summary>
    public Task NextProblem => _problem.Task;

    public void Dispose() => _timer.Dispose();

    private void Check(IJournal journal)
    {
        if (journal.IsFull || journal.Problem is not null)
        {
            Interlocked.Exchange(ref _problem, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        }
    }
}
