namespace Orleans.Doozer;

/// <summary>A job that the application has registered. A null <paramref name="TimeLimit"/> means no limit.</summary>
internal sealed record ScheduledJob(
    string Name, JobPlan Plan, TimeSpan? TimeLimit, Func<ScheduledRun, CancellationToken, Task> RunAsync)
{
    /// <summary>Gets the name of the job's directory in the store.</summary>
    public string Directory { get; } = DoozerPath.Escape(Name);

    public JobRetryPolicy Retries { get; init; }
}
