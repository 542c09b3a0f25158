using System.Diagnostics;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Polls a condition on real silos until a deadline, and returns the elapsed time.</summary>
internal static class Poll
{
    public static async Task<TimeSpan> UntilAsync(Func<Task<bool>> holds, TimeSpan deadline, string what)
    {
        var clock = Stopwatch.StartNew();
        while (!await holds())
        {
            Assert.True(clock.Elapsed < deadline, $"{what}: not within {deadline.TotalSeconds} s");
            await Task.Delay(20);
        }

        return clock.Elapsed;
    }
}
