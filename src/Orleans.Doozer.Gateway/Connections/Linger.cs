using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// Implements a lingering close. Closing a socket with unread input sends a TCP reset, which can overtake the last response, so
/// the client would see a broken connection instead of the error. To avoid that, input is discarded briefly before closing.
/// </summary>
internal static class Linger
{
    public static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMilliseconds(100);

    /// <summary>Discards the input of a rejected client, also across a pause, because it may be sending a large frame.</summary>
    public static Task AfterRejectionAsync(ConnectionContext connection, TimeProvider clock)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        return DiscardAsync(connection.Transport.Input, MaxDuration, clock, stopping);
    }

    /// <summary>Discards input only until a pause, because the client waits for the close before it tries another node.</summary>
    public static Task UntilIdleAsync(ConnectionContext connection, TimeProvider clock) =>
        DiscardAsync(connection.Transport.Input, IdleTimeout, clock, CancellationToken.None);

    /// <summary>Discards input until the client closes, a time limit expires, or the token is canceled.</summary>
    private static async Task DiscardAsync(
        PipeReader input, TimeSpan idleTimeout, TimeProvider clock, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(MaxDuration, clock);
        try
        {
            while (true)
            {
                using var idle = new CancellationTokenSource(idleTimeout, clock);
                using var any = CancellationTokenSource.CreateLinkedTokenSource(idle.Token, deadline.Token, cancellationToken);
                var result = await input.ReadAsync(any.Token);
                input.AdvanceTo(result.Buffer.End);
                if (result.IsCompleted)
                {
                    return;
                }
            }
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException)
        {
            // The wait is over, or the client has disconnected.
        }
    }
}
