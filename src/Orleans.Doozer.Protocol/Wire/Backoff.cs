namespace Orleans.Doozer.Protocol.Wire;

/// <summary>Exponential backoff with jitter, which keeps clients from retrying all at once.</summary>
internal static class Backoff
{
    private const int DoublingsMax = 10;

    /// <summary>Computes the delay after a failed attempt.</summary>
    /// <param name="attempt">The zero-based number of the attempt.</param>
    /// <param name="first">The delay after the first attempt, before jitter.</param>
    /// <param name="most">The maximum delay.</param>
    /// <param name="random">The source of jitter, which shortens the delay by up to 50%.</param>
    internal static TimeSpan After(int attempt, TimeSpan first, TimeSpan most, Random random)
    {
        TimeSpan pause = first * (1 << Math.Min(attempt, DoublingsMax));
        return (pause < most ? pause : most) * (0.5 + (random.NextDouble() / 2));
    }
}
