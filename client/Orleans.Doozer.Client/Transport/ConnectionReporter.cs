using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Passes the state of the connection on to the calls, and logs it when it changes. Both transports use it.</summary>
internal sealed partial class ConnectionReporter(ClusterConnection connection, string nodes, ILogger logger, TimeProvider time)
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private string? _loggedState;
    private long? _waitLoggedAt;

    public void Report(ConnectionStatus status)
    {
        if (status.Refusal is not null)
        {
            Refuse($"{status}");
            return;
        }

        if (!status.IsConnected)
        {
            ReportFailure($"{status}", status.HasWaitingNode);
            return;
        }

        connection.OutageReason = null;
        connection.ClearRefusal();
        connection.Progress.Advance(ConnectionStep.Open, time.GetTimestamp());
        LogOnce("connected", () => LogConnected(nodes));
    }

    public void Refuse(string reason)
    {
        connection.Refuse(reason);
        LogOnce(reason, () => LogRefused(reason));
    }

    /// <summary>Reports that no node serves. A waiting node shows that the address is correct.</summary>
    public void ReportFailure(string reason, bool hasWaitingNode) => ReportFailure(reason, hasWaitingNode
        ? "Start the nodes that are down"
        : "Start it, or correct the address: its port is that of the node's -l, 8046 by default");

    /// <summary>Reports that an Orleans gateway answers, but does not admit this client now.</summary>
    public void ReportRejection(string reason) => ReportFailure(
        $"an Orleans gateway rejected this client: {reason}",
        "Check the silos' ClusterId and load shedding, or set SinglePort to use their client ports");

    private void ReportFailure(string reason, string advice)
    {
        connection.ClearRefusal();
        connection.Problem = $"there is no connection to the cluster at {nodes}: {reason}";
        if (connection.Opened.IsCompleted)
        {
            connection.OutageReason = $"the cluster at {nodes} is unreachable";
            LogOnce("lost", () => LogLost(nodes));
        }
        else if (_waitLoggedAt is not { } loggedAt || time.GetElapsedTime(loggedAt) >= LogInterval)
        {
            _waitLoggedAt = time.GetTimestamp();
            LogWaiting(nodes, advice, reason);
        }
    }

    /// <summary>Reports that the client uses TCP although the application did not request it.</summary>
    public static void ReportFallback(ClusterConnection connection, string nodes, ILogger logger)
    {
        connection.FallbackNotice = $"The register port of the cluster at {nodes} is unreachable, so the client uses the TCP "
            + "transport. Everything except directory grains works.";
        LogFallback(logger, connection.FallbackNotice);
    }

    [LoggerMessage(6, LogLevel.Warning, "{Notice} Set SinglePort to select this transport without a warning.")]
    private static partial void LogFallback(ILogger logger, string notice);

    [LoggerMessage(EventId = 4, Message = "{Reason}")]
    public static partial void LogOtherCluster(ILogger logger, LogLevel level, string reason);

    private void LogOnce(string state, Action log)
    {
        if (Interlocked.Exchange(ref _loggedState, state) != state)
        {
            log();
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Connected to the cluster at {Nodes}.")]
    private partial void LogConnected(string nodes);

    [LoggerMessage(2, LogLevel.Warning, "The cluster at {Nodes} is unreachable. Calls wait while the client reconnects.")]
    private partial void LogLost(string nodes);

    [LoggerMessage(3, LogLevel.Error, "{Reason}")]
    private partial void LogRefused(string reason);

    [LoggerMessage(5, LogLevel.Warning,
        "Waiting for the cluster at {Nodes}. {Advice}; the application continues as soon as it answers. The last "
        + "attempt: {Reason}")]
    private partial void LogWaiting(string nodes, string advice, string reason);
}
