namespace Orleans.Doozer.Testing;

/// <summary>Waits for conditions in other processes.</summary>
internal static class Wait
{
    private static readonly TimeSpan ShortestPause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(200);

    /// <summary>Polls until a condition holds that is evaluated synchronously.</summary>
    public static Task<TimeSpan> UntilAsync(
        Func<bool> holds, string expected, TimeSpan? timeout = null, CancellationToken stop = default) =>
        UntilAsync(() => Task.FromResult(holds()), expected, timeout, stop);

    /// <summary>Polls until a condition holds.</summary>
    /// <param name="holds">Evaluates the condition.</param>
    /// <param name="expected">A description of the condition.</param>
    /// <param name="timeout">The timeout; one minute by default.</param>
    /// <param name="stop">Cancels the wait.</param>
    /// <returns>The elapsed time.</returns>
    /// <exception cref="TimeoutException">The condition did not hold in time.</exception>
    public static async Task<TimeSpan> UntilAsync(
        Func<Task<bool>> holds, string expected, TimeSpan? timeout = null, CancellationToken stop = default)
    {
        var limit = timeout ?? TestTimes.Hang;
        var start = TimeProvider.System.GetTimestamp();
        for (var asked = start; !await holds(); asked = TimeProvider.System.GetTimestamp())
        {
            if (TimeProvider.System.GetElapsedTime(start) > limit)
            {
                throw new TimeoutException($"timed out after {limit.TotalSeconds:0} s waiting until {expected}");
            }

            // A poll that starts a process must not starve the processes under test of CPU.
            var took = TimeProvider.System.GetElapsedTime(asked);
            await Task.Delay(TimeSpan.FromTicks(Math.Clamp(took.Ticks, ShortestPause.Ticks, LongestPause.Ticks)), stop);
        }

        return TimeProvider.System.GetElapsedTime(start);
    }
}
