using System.IO.Pipelines;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// Implements a lingering close. Closing a socket with unread input sends a TCP reset, which can overtake the last response, so
/// the client would see a broken connection instead of the error. To avoid that, input is discarded briefly before closing.
/// </summary>
internal static class Linger
{
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(2);

    /// <summary>Discards input until the client closes, the connection is idle, or the time limit expires.</summary>
    public static async Task DiscardAsync(PipeReader input)
    {
        using var deadline = new CancellationTokenSource(MaxDuration);
        try
        {
            while (true)
            {
                using var idle = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token);
                idle.CancelAfter(IdleTimeout);
                var result = await input.ReadAsync(idle.Token);
                input.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                {
                    return;
                }
            }
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException)
        {
            // The client is idle or has disconnected.
        }
    }
}
