using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>What an application's log says of its connection to the cluster, however that is reached.</summary>
internal static partial class ConnectionLog
{
    /// <summary>There is no connection yet.</summary>
    /// <param name="logger">The log.</param>
    /// <param name="nodes">The nodes that the application named.</param>
    /// <param name="isRight">Whether a node has answered: then no address is to be corrected.</param>
    /// <param name="reason">What came of the last attempt.</param>
    public static void Waiting(this ILogger logger, object nodes, bool isRight, string reason)
    {
        if (OwnTrouble.Describe() is { } own)
        {
            logger.HeldUp(own);
            return;
        }

        logger.Waiting(nodes, isRight ? "Start those of its nodes that are down" : "Start it, or correct the address: its port is that of the node's -l, 8046 by default", reason);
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

    [LoggerMessage(6, LogLevel.Warning,
        "Some nodes of the cluster can be reached, but no majority of them answers: nothing can be written, and only local reads are served. "
        + "Newly started nodes need a few seconds; start any that are down. The client resumes when a majority answers.")]
    public static partial void Undecided(this ILogger logger);

    [LoggerMessage(10, LogLevel.Warning, "The application has registered a client for two clusters, {Unused} and {Used}, and only gets the second. "
        + "To have both, register each with a key of its own: services.AddKeyedDoozerClient(key, uri), and [FromKeyedServices(key)] IDoozer.")]
    public static partial void Unused(this ILogger logger, string unused, string used);

    [LoggerMessage(11, LogLevel.Warning,
        "This process cannot handle responses from its cluster, which may be healthy: {Reason}.")]
    public static partial void HeldUp(this ILogger logger, string reason);

    [LoggerMessage(13, LogLevel.Information, "This process is handling responses from its cluster again.")]
    public static partial void HearsAgain(this ILogger logger);

    [LoggerMessage(12, LogLevel.Warning,
        "The lock '{Name}' is lost: {Reason}. The work that it protects must stop; observe IDoozerLock.Lost.")]
    public static partial void LockLost(this ILogger logger, string name, string reason);

    [LoggerMessage(9, LogLevel.Warning,
        "No node of the cluster answers any more, though some connections are open. Calls wait until a majority answers.")]
    public static partial void Silenced(this ILogger logger);

    [LoggerMessage(7, LogLevel.Information, "A majority of the cluster's nodes answers again.")]
    public static partial void DecidesAgain(this ILogger logger);

    [LoggerMessage(8, LogLevel.Warning,
        "Some addresses of the cluster lead to no node, so the client is not using them. Start those nodes, or correct the "
        + "addresses: {Reasons}")]
    public static partial void Silent(this ILogger logger, string reasons);
}
