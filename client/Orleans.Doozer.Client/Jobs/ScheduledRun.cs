namespace Orleans.Doozer;

/// <summary>Describes a run of a job.</summary>
public sealed class ScheduledRun
{
    /// <summary>Gets the job's name.</summary>
    public string Job { get; init; } = "";

    /// <summary>Gets the last due time that this run covers, or the time of the request for a manual run.</summary>
    public DateTimeOffset Due { get; init; }

    /// <summary>Gets the first due time that this run covers.</summary>
    public DateTimeOffset FirstDue { get; init; }

    /// <summary>
    /// Gets the number of due times that this run covers: more than 1 if earlier ones were missed, and 0 for a manual run.
    /// Counting stops at 100,000.
    /// </summary>
    public int Count { get; init; } = 1;

    /// <summary>Gets the attempt number, which is greater than 1 if an earlier attempt failed or was interrupted.</summary>
    public int Attempt { get; init; } = 1;

    /// <summary>
    /// Gets the fencing token, which increases with each run. Send it with each write to other systems, and have them reject
    /// lower tokens.
    /// </summary>
    public Revision Token { get; init; }

    /// <summary>Gets the services of this run's scope.</summary>
    public IServiceProvider Services { get; init; } = NoServices.Instance;

    internal Func<TransactionBuilder>? Begin { get; init; }

    /// <summary>
    /// Begins a transaction that the store applies only while this process owns the run, however late it arrives. Otherwise its
    /// result reports that it did not succeed.
    /// </summary>
    /// <exception cref="InvalidOperationException">The run was constructed directly, for example by a test.</exception>
    public TransactionBuilder Transaction() =>
        Begin?.Invoke() ?? throw new InvalidOperationException("Transactions require a run started by AddScheduledJob.");

    private sealed class NoServices : IServiceProvider
    {
        public static readonly NoServices Instance = new();

        public object? GetService(Type serviceType) => null;
    }
}
