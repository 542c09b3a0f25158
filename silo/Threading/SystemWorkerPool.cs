namespace Doozer.Silo.Threading;

/// <summary>
/// The .NET thread pool. It ignores a new size if the operator has set <c>DOTNET_ThreadPool_ForceMinWorkerThreads</c> or
/// <c>DOTNET_ThreadPool_ForceMaxWorkerThreads</c>, so those settings take precedence.
/// </summary>
internal sealed class SystemWorkerPool : IWorkerPool
{
    private readonly int _maxWorkers;
    private readonly int _minIo;
    private readonly int _maxIo;

    public SystemWorkerPool()
    {
        ThreadPool.GetMinThreads(out _, out _minIo);
        ThreadPool.GetMaxThreads(out _maxWorkers, out _maxIo);
    }

    public int BusyThreads
    {
        get
        {
            ThreadPool.GetMaxThreads(out var max, out _);
            ThreadPool.GetAvailableThreads(out var available, out _);
            return max - available;
        }
    }

    public bool RunsWorkWithin(TimeSpan timeout)
    {
        var ran = new TaskCompletionSource();
        ThreadPool.UnsafeQueueUserWorkItem(static ran => ran.SetResult(), ran, preferLocal: false);
        return ran.Task.Wait(timeout);
    }

    // The pool rejects a minimum above its maximum, which determines the order of the calls in both methods.
    public void Limit(int threads)
    {
        ThreadPool.SetMinThreads(threads, _minIo);
        ThreadPool.SetMaxThreads(threads, _maxIo);
    }

    public void Expand(int threads)
    {
        ThreadPool.SetMaxThreads(_maxWorkers, _maxIo);
        ThreadPool.SetMinThreads(Math.Min(threads, _maxWorkers), _minIo);
    }
}
