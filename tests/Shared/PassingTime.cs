using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Testing;

internal static class PassingTime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Lets time pass until a call has ended. How much that is depends on the threads: a time limit that must not be reached has to
    /// be days.</summary>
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
