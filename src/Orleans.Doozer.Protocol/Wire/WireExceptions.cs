using Orleans.Doozer.Security;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The connection broke. A request that was never sent is safe to send elsewhere; one that was sent is not.</summary>
internal sealed class ConnectionLostException(ServerAddress address, string reason, bool isSent)
    : Exception($"the connection to {address} broke: {reason}")
{
    /// <summary>The request may have reached the server.</summary>
    internal bool IsSent { get; } = isSent;

    /// <summary>Returns the same failure for a request that was never sent.</summary>
    internal ConnectionLostException AsNotSent() => new(address, reason, isSent: false);
}

/// <summary>The node is running but cannot serve yet. Another node may be able to.</summary>
internal sealed class NotServingException(string reason) : CommandException(ServerError.Printable(reason))
{
    internal NotServingException(StatusReport report)
        : this(Describe(report))
    {
    }

    /// <summary>Determines whether a node reports that it cannot serve. Older versions never report that.</summary>
    internal static bool IsReportedBy(StatusReport report) => report is { HasJoined: true, Joined: false };

    private static string Describe(StatusReport report) => report switch
    {
        { Broken.Length: > 0 } => $"failed: {report.Broken}",
        { Waits.Length: > 0 } => $"not ready: {report.Waits}",
        _ => "not ready: still copying the data",
    };
}

/// <summary>The peer does not speak the Doozer protocol, so a retry would not help.</summary>
internal sealed class WireProtocolException(ServerAddress address, string reason, bool isSent = true)
    : CommandException($"{address} does not speak the Doozer protocol: {reason}")
{
    /// <summary>The request may have reached the server.</summary>
    internal bool IsSent { get; } = isSent;

    /// <summary>Returns the same failure for a request that was never sent.</summary>
    internal WireProtocolException AsNotSent() => new(address, reason, isSent: false);
}

/// <summary>The credentials of the client and the node do not match, or only one side has credentials.</summary>
internal sealed class NotAdmittedException : CommandException
{
    internal NotAdmittedException(ServerAddress address, string reason)
        : base($"{address}: {reason}") => (Reason, IsFinal) = (reason, true);

    /// <summary>Gets the message without the address.</summary>
    internal string Reason { get; }

    /// <summary>
    /// The number of consecutive disconnects that count as a rejection. A node that rejects a certificate disconnects only after
    /// the connection is established. So does a node that is killed, but not repeatedly.
    /// </summary>
    internal const int MaxDisconnects = 3;

    /// <summary>Describes the likely cause when a node repeatedly closes the connection without giving a reason.</summary>
    internal static string DescribeDisconnects(ClusterIdentity identity)
    {
        var cause = identity.OwnProblem is { } problem
            ? $"it does not accept this program's certificate: {problem}"
            : "it may not accept this certificate or token (DOOZER_TLSCERT, DOOZER_TOKEN), or the credential has expired; "
                + "see the node's log";
        return "it closed the connection without responding: " + cause;
    }
}
