using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Log messages about the connection to the cluster, shared by both transports.</summary>
internal static partial class ConnectionLog
{
    /// <summary>Logs that the client is still waiting for its first connection.</summary>
    /// <param name="logger">The logger.</param>
    /// <param name="nodes">The nodes that the application specified.</param>
    /// <param name="hasNodeAnswered">Whether a node has answered, which shows that the address is correct.</param>
    /// <param name="reason">Why the last attempt failed.</param>
    public static void Waiting(this ILogger logger, object nodes, bool hasNodeAnswered, string reason)
    {
        var advice = hasNodeAnswered
            ? "Start the nodes that are down"
            : "Start it, or correct the address: its port is that of the node's -l, 8046 by default";
        logger.Waiting(nodes, advice, reason);
    }

    [LoggerMessage(1, LogLevel.Information, "Connected to the cluster at {Nodes}.")]
    public static partial void Connected(this ILogger logger, string nodes);

    [LoggerMessage(2, LogLevel.Warning, "The cluster at {Nodes} is unreachable. Calls wait while the client reconnects.")]
    public static partial void Lost(this ILogger logger, string nodes);

    [LoggerMessage(3, LogLevel.Error, "{Reason}")]
    public static partial void Refused(this ILogger logger, string reason);

    [LoggerMessage(4, LogLevel.Warning,
        "The cluster at {Nodes} was replaced by {Cluster}. The client uses it, because its revisions continue above those of "
        + "the previous one.")]
    public static partial void Replaced(this ILogger logger, string nodes, string cluster);

    [LoggerMessage(5, LogLevel.Warning,
        "Waiting for the cluster at {Nodes}. {Advice}; the application continues as soon as it answers. The last "
        + "attempt: {Reason}")]
    private static partial void Waiting(this ILogger logger, object nodes, string advice, string reason);

    [LoggerMessage(12, LogLevel.Warning,
        "The lock '{Name}' is lost: {Reason}. The work that it protects must stop; observe IDoozerLock.Lost.")]
    public static partial void LockLost(this ILogger logger, string name, string reason);
}
