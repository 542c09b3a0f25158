namespace Orleans.Doozer.Runtime;

/// <summary>Runs work that may wait for the disk on its own thread, because a blocked pool starves Orleans' probes.</summary>
internal static class BlockingWork
{
    private const TaskCreationOptions Options =
        TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously;

    public static Task<T> RunAsync<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, Options, TaskScheduler.Default);
}
