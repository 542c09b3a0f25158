using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>The pauses between the attempts of a call: exponential backoff with jitter.</summary>
/// <param name="First">The upper bound of the first pause.</param>
/// <param name="Longest">The upper bound of all pauses.</param>
internal sealed record RetrySchedule(TimeSpan First, TimeSpan Longest)
{
    /// <summary>Gets the schedule for attempts over connections that are already open.</summary>
    public static RetrySchedule Default { get; } = new(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(500));

    /// <summary>Gets the source of the jitter, and of the order in which addresses are tried.</summary>
    public Random Random { get; init; } = Random.Shared;

    /// <summary>Gets the function that waits, or null to use the caller's clock.</summary>
    public Func<TimeSpan, CancellationToken, Task>? DelayAsync { get; init; }

    /// <summary>Returns the pause that a node asked for, with jitter so that rejected writers do not return together.</summary>
    public TimeSpan Spread(int retryAfterMs) =>
        TimeSpan.FromMilliseconds(retryAfterMs + (Math.Min(retryAfterMs, Longest.TotalMilliseconds) * Random.NextDouble()));

    /// <summary>Pauses after an attempt, counted from 0, but no longer than <paramref name="most"/>.</summary>
    public Task PauseAsync(int attempt, TimeSpan? most, TimeProvider time, CancellationToken cancellationToken)
    {
        var pause = Backoff.GetDelay(attempt, First, Longest, Random);
        pause = most < pause ? most.Value : pause;
        return DelayAsync?.Invoke(pause, cancellationToken) ?? Task.Delay(pause, time, cancellationToken);
    }
}
