using Microsoft.Extensions.Options;

namespace Doozer.Silo;

/// <summary>
/// Restarts the silo inside the process, with the same node id, when its peers declare it dead. By default Orleans would exit
/// the process. This way a node that was paused for a while rejoins automatically.
/// </summary>
internal sealed partial class FatalErrorHandler(
    IHostApplicationLifetime lifetime, IOptions<HostOptions> host, ILogger<FatalErrorHandler> logger)
    : IFatalErrorHandler
{
    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Whether the silo was declared dead.</summary>
    public bool IsDeclaredDead { get; private set; }

    public bool IsUnexpected(Exception exception) => exception is not OperationCanceledException;

    public void OnFatalException(object? sender, string? context, Exception? exception)
    {
        LogDeclaredDead(context ?? exception?.Message ?? "unknown reason");
        IsDeclaredDead = true;

        // Peers ignore a dead silo, so it cannot complete pending requests. Only the restarted silo can.
        host.Value.ShutdownTimeout = ShutdownTimeout;
        lifetime.StopApplication();
    }

    [LoggerMessage(1, LogLevel.Warning, "The other nodes declared this node dead; restarting: {Reason}")]
    private partial void LogDeclaredDead(string reason);
}
