namespace Orleans.Doozer;

/// <summary>The outcome of one attempt to run a job. Its times are those of the store's clock.</summary>
[GenerateSerializer, Immutable, Alias("doozer.JobResult")]
public sealed record JobResult
{
    /// <summary>Gets the last due time that the run covered, or the time of the request for a manual run.</summary>
    [Id(0)]
    public DateTimeOffset Due { get; init; }

    /// <summary>Gets the attempt number, which is greater than 1 if an earlier attempt failed or was interrupted.</summary>
    [Id(1)]
    public int Attempt { get; init; }

    /// <summary>Gets when the attempt started.</summary>
    [Id(2)]
    public DateTimeOffset Started { get; init; }

    /// <summary>Gets when the attempt ended.</summary>
    [Id(3)]
    public DateTimeOffset Ended { get; init; }

    /// <summary>Gets the <see cref="DoozerClientOptions.Owner"/> of the process that ran the job.</summary>
    [Id(4)]
    public string Owner { get; init; } = "";

    /// <summary>Gets why the attempt failed, was canceled or was interrupted, or null if it succeeded.</summary>
    [Id(5)]
    public string? Error { get; init; }

    /// <summary>Gets whether the attempt succeeded.</summary>
    public bool Succeeded => Error is null;

    internal static JobResult From(JobAttempt attempt) => new()
    {
        Due = attempt.Turn.Due,
        Attempt = attempt.Turn.Attempt,
        Started = attempt.Began,
        Ended = attempt.Ended,
        Owner = attempt.Owner,
        Error = attempt.Error,
    };
}
