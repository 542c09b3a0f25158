using Microsoft.Extensions.Options;
using Orleans.Doozer.Clustering;

namespace Doozer.Silo;

/// <summary>
/// Orleans ends the process of a silo that the others declared dead. Here the silo stops and is started again inside the process, with
/// the same node id: a node that was frozen for a while comes back by itself.
/// </summary>
internal sealed partial class DeathWatch(IHostApplicationLifetime lifetime, IOptions<HostOptions> host, ILogger<DeathWatch> logger) : IFatalErrorHandler
{
    private static readonly TimeSpan Farewell = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private volatile bool _isReplaced;

    /// <summary>Whether the silo was declared dead.</summary>
    public bool HasDied { get; private set; }

    public bool IsUnexpected(Exception exception) => exception is not OperationCanceledException;

    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        LogDied(context ?? exception?.Message ?? "no reason is known");
        End();
    }

    /// <summary>A node says that another cluster took the place of this one. A node that starts finds out whether it is so.</summary>
    public void OnReplaced()
    {
        _isReplaced = true;
        if (!HasDied)
        {
            LogReplaced();
            End();
        }
    }

    /// <summary>Greets all other nodes, as at a start: one of them may say that another cluster took the place of this one.</summary>
    public async Task<bool> MayGoOnAsync(RegisterNode register)
    {
        using var patience = new CancellationTokenSource(Patience);
        try
        {
            await register.LookAroundAsync(patience.Token);
            await register.ClaimPlacesAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            // Nobody has said so.
        }

        return !_isReplaced;
    }

    private void End()
    {
        HasDied = true;

        // What clients still wait for here cannot be decided by a silo that nobody talks to; its next life can.
        host.Value.ShutdownTimeout = Farewell;
        lifetime.StopApplication();
    }

    [LoggerMessage(1, LogLevel.Warning, "The other nodes declared this node dead; it restarts: {Reason}")]
    private partial void LogDied(string reason);

    [LoggerMessage(2, LogLevel.Warning, "This node hears that another cluster took the place of its own; it restarts to find out")]
    private partial void LogReplaced();
}
