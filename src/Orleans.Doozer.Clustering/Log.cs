using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Clustering;

/// <summary>The log messages of this project.</summary>
internal static partial class Log
{
    [LoggerMessage(1, LogLevel.Information,
        "Bootstrapped cluster {ClusterId} ('{ClusterName}'); the membership register listens at {Address}.")]
    public static partial void Bootstrapped(this ILogger logger, string clusterId, string clusterName, string address);

    [LoggerMessage(16, LogLevel.Information,
        "This node is the only member of the new cluster. If the node belongs to another cluster, stop it now, "
        + "and start it with an empty data directory and the list of all nodes.")]
    public static partial void BootstrappedAlone(this ILogger logger);

    [LoggerMessage(2, LogLevel.Information,
        "Joined the membership register of cluster {ClusterId} ('{ClusterName}') through {Address}.")]
    public static partial void Attached(this ILogger logger, string clusterId, string clusterName, string address);

    [LoggerMessage(3, LogLevel.Information,
        "Restarted in cluster {ClusterId} ('{ClusterName}'); the membership register listens at {Address}; "
        + "its acceptors were at {Acceptors}.")]
    public static partial void Restarted(
        this ILogger logger, string clusterId, string clusterName, string address, string acceptors);

    [LoggerMessage(EventId = 4, Message = "Waiting to join: {Reason}. {Problems}")]
    public static partial void WaitingToAttach(this ILogger logger, LogLevel level, string reason, string problems);

    [LoggerMessage(17, LogLevel.Warning, "Waiting to start: {Reason}.")]
    public static partial void WaitingToStart(this ILogger logger, string reason);

    [LoggerMessage(5, LogLevel.Warning, "Waiting for the membership table. {Reason}")]
    public static partial void WaitingForTable(this ILogger logger, string reason);

    [LoggerMessage(6, LogLevel.Warning,
        "The membership register rejected an invalid message; similar entries are suppressed for a minute. {Reason}")]
    public static partial void Refused(this ILogger logger, string reason);

    [LoggerMessage(7, LogLevel.Error, "This node could not vote in the membership register.")]
    public static partial void VoteFailed(this ILogger logger, Exception exception);

    [LoggerMessage(8, LogLevel.Warning, "A connection to the membership register failed.")]
    public static partial void ConnectionFailed(this ILogger logger, Exception exception);

    [LoggerMessage(9, LogLevel.Debug, "A connection to the membership register closed: {Reason}")]
    public static partial void ConnectionClosed(this ILogger logger, string reason);

    [LoggerMessage(10, LogLevel.Warning, "The membership register could not accept a connection.")]
    public static partial void AcceptFailed(this ILogger logger, Exception exception);

    [LoggerMessage(11, LogLevel.Information, "Declared dead in the membership table: {Silos}; {Reason}.")]
    public static partial void DeclaredDead(this ILogger logger, string silos, string reason);

    [LoggerMessage(20, LogLevel.Warning,
        "This silo cannot reach a majority of the membership register, and declares no silo dead until it can. {Reason}")]
    public static partial void MajorityLost(this ILogger logger, string reason);

    [LoggerMessage(21, LogLevel.Information, "This silo reaches a majority of the membership register again.")]
    public static partial void MajorityRegained(this ILogger logger);

    [LoggerMessage(22, LogLevel.Information,
        "Discarded a vote against silo {Silo}, because nothing has confirmed it since the membership register's last outage.")]
    public static partial void VoteDiscarded(this ILogger logger, SiloAddress silo);

    [LoggerMessage(23, LogLevel.Debug, "Could not refresh the membership after an outage of the register.")]
    public static partial void RefreshFailed(this ILogger logger, Exception exception);

    [LoggerMessage(12, LogLevel.Warning,
        "Could not write the status {Status} to the membership table; the other silos will notice that this one is gone. "
        + "{Reason}")]
    public static partial void StatusNotWritten(this ILogger logger, string status, string reason);

    [LoggerMessage(13, LogLevel.Information, "This silo is now one of the {Acceptors} acceptors of the membership register.")]
    public static partial void BecameAcceptor(this ILogger logger, int acceptors);

    [LoggerMessage(14, LogLevel.Warning, "Could not check the acceptors of the membership register; retrying. {Reason}")]
    public static partial void ReconcileFailed(this ILogger logger, string reason);

    [LoggerMessage(15, LogLevel.Warning, "The membership register refused {Reason}")]
    public static partial void RefusedUnauthenticated(this ILogger logger, string reason);
}
