using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Testing;

internal static class FakeTimeExtensions
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Advances the clock until a call completes. The amount depends on thread scheduling, so a timeout that must not expire has
    /// to be days long.
    /// </summary>
    public static async Task PassUntilAsync(this FakeTimeProvider time, Task call)
    {
        using var patience = new CancellationTokenSource(Patience);
        while (!call.IsCompleted)
        {
            patience.Token.ThrowIfCancellationRequested();
            time.Advance(TimeSpan.FromMilliseconds(1));
            await Task.Yield();
        }
    }
}
