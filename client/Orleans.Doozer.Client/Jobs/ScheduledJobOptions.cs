namespace Orleans.Doozer;

/// <summary>Configures one job.</summary>
public sealed class ScheduledJobOptions
{
    /// <summary>
    /// Gets or sets the schedule's time zone, as an IANA name such as <c>Europe/Berlin</c> or a Windows name. The default is
    /// <c>UTC</c>.
    /// </summary>
    public string TimeZone { get; set; } = "UTC";

    /// <summary>
    /// Gets or sets how late a run may start. A later run is skipped, and the next run covers its due time. By default, there is
    /// no limit.
    /// </summary>
    public TimeSpan? StartWithin { get; set; }

    /// <summary>
    /// Gets or sets the maximum duration of a run. After it, the run's cancellation token is canceled, and the run counts as
    /// failed. No other run starts until it returns. By default, there is no limit.
    /// </summary>
    public TimeSpan? TimeLimit { get; set; }

    /// <summary>
    /// Gets or sets how many times a failed run is retried, in any process. The next run supersedes a retry. The default is 0.
    /// </summary>
    public int MaxRetries { get; set; }

    /// <summary>
    /// Gets or sets the delay before the first retry. It doubles with each retry, up to one hour. The default is 30 s.
    /// </summary>
    public TimeSpan RetryDelay { get; set; } = JobRetryPolicy.DefaultDelay;

    internal string? FindProblem() => this switch
    {
        { TimeZone: null or "" } => $"{nameof(TimeZone)} must be the name of a time zone, such as 'Europe/Berlin'",
        { StartWithin.Ticks: <= 0 } => $"{nameof(StartWithin)} must be more than zero",
        { TimeLimit: { } limit } when limit <= TimeSpan.Zero || limit > Doozer.CallDeadline.MaxTimeout =>
            $"{nameof(TimeLimit)} must be more than zero and at most {Doozer.CallDeadline.MaxTimeout.Days} days",
        { MaxRetries: < 0 } => $"{nameof(MaxRetries)} must not be negative",
        _ when RetryDelay <= TimeSpan.Zero || RetryDelay > JobRetryPolicy.MaxDelay =>
            $"{nameof(RetryDelay)} must be more than zero and at most one hour",
        _ => null,
    };
}

/// <summary>Configures all jobs of a process.</summary>
public sealed class ScheduledJobsOptions
{
    /// <summary>
    /// Gets or sets how many jobs this process runs concurrently. Further jobs wait, or run in other processes. The default is
    /// 32.
    /// </summary>
    public int RunsAtOnce { get; set; } = 32;
}
