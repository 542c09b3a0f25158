using System.Diagnostics;

namespace Doozer.Demo;

/// <summary>Waits for changes in other processes.</summary>
internal static class Poll
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until a condition holds. A process that does not accept HTTP requests yet counts as not ready.</summary>
    public static async Task UntilAsync(string expectation, Func<Task<bool>> condition, CancellationToken stop)
    {
        var waited = Stopwatch.StartNew();
        var cause = "";
        while (waited.Elapsed < Limit)
        {
            try
            {
                if (await condition())
                {
                    return;
                }
            }
            catch (HttpRequestException failure)
            {
                cause = $" {failure.Message}";
            }

            await Task.Delay(Interval, stop);
        }

        throw new DemoException($"waited {Limit.TotalSeconds} s for {expectation}.{cause}");
    }
}
