namespace Orleans.Doozer.Protocol.Wire;

/// <summary>Exponential backoff with jitter, which keeps clients from retrying all at once.</summary>
internal static class Backoff
{
    private const int DoublingsMax = 10;

    /// <summary>Computes the delay after a failed attempt.</summary>
    /// <param name="attempt">The zero-based number of the attempt.</param>
    /// <param name="initialDelay">The delay after the first attempt, before jitter.</param>
    /// <param name="maxDelay">The maximum delay.</param>
    /// <param name="random">The source of jitter, which shortens the delay by up to 50%.</param>
    internal static TimeSpan GetDelay(int attempt, TimeSpan initialDelay, TimeSpan maxDelay, Random random)
    {
        TimeSpan delay = initialDelay * (1 << Math.Min(attempt, DoublingsMax));
        return (delay < maxDelay ? delay : maxDelay) * (0.5 + (random.NextDouble() / 2));
    }
}
