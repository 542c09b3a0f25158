namespace Orleans.Doozer;

/// <summary>
/// Defines work that one of the application's processes runs when it is due (<c>services.AddScheduledJob</c>). Each run gets a
/// new instance in its own scope.
/// </summary>
public interface IScheduledJob
{
    /// <summary>
    /// Runs the job. The run is complete when this method returns or throws, except that a run that throws after it was
    /// interrupted by a shutdown or a lost claim is retried.
    /// </summary>
    /// <param name="run">The run. If this process crashes, pauses or loses the cluster, another process retries it.</param>
    /// <param name="stopping">
    /// Canceled when this process shuts down, when the run exceeds its time limit or an operator cancels it, and when its claim
    /// is lost, before another process retries it.
    /// </param>
    Task RunAsync(ScheduledRun run, CancellationToken stopping);
}
