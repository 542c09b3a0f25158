using Orleans.Doozer.Security;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The connection broke. A request that was never sent is safe to send elsewhere; one that was sent is not.</summary>
internal sealed class ConnectionLostException(ServerAddress address, string reason, bool isSent)
    : Exception($"the connection to {address} broke: {reason}")
{
    /// <summary>The request may have reached the server.</summary>
    internal bool IsSent { get; } = isSent;

    /// <summary>The same loss, as a request sees it that came too late to be sent.</summary>
    internal ConnectionLostException BeforeSending() => new(address, reason, isSent: false);
}

/// <summary>The node runs and cannot serve yet: another one may.</summary>
internal sealed class NotServingException(string reason) : CommandException(ServerError.Printable(reason))
{
    internal NotServingException(StatusReport report)
        : this(Describe(report))
    {
    }

    /// <summary>Whether a node says of itself that it cannot serve. One of an older version does not say.</summary>
    internal static bool IsSo(StatusReport report) => report is { HasJoined: true, Joined: false };

    /// <summary>Why it cannot.</summary>
    private static string Describe(StatusReport report) =>
        report.Broken.Length > 0 ? $"it is broken: {report.Broken}" : report.Waits.Length > 0 ? $"it waits: {report.Waits}" : "it has not copied the data yet";
}

/// <summary>The peer does not speak Doozer's protocol; asking again would not help.</summary>
internal sealed class WireProtocolException(ServerAddress address, string reason, bool isSent = true)
    : CommandException($"{address} does not speak the Doozer protocol: {reason}")
{
    /// <summary>The request may have reached the server.</summary>
    internal bool IsSent { get; } = isSent;

    /// <summary>The same failure, as a request sees it that came too late to be sent.</summary>
    internal WireProtocolException BeforeSending() => new(address, reason, isSent: false);
}

/// <summary>This program and the node do not belong together, or only one of them says whom it belongs to.</summary>
internal sealed class NotAdmittedException : CommandException
{
    internal NotAdmittedException(ServerAddress address, string reason)
        : base($"{address}: {reason}") => (Reason, IsFinal) = (reason, true);

    /// <summary>What is wrong, without the address.</summary>
    internal string Reason { get; }

    /// <summary>A node that looks at a certificate hangs up only after the connection stands. One that is just killed does that too, but not so often.</summary>
    internal const int HangUpsMax = 3;

    /// <summary>What is wrong with a node that ends one connection after the other: it does not say why.</summary>
    internal static string AfterHangUps(ClusterIdentity identity) => "it closed the connection without responding: " + (identity.OwnProblem is { } problem
        ? $"it does not accept this program's certificate: {problem}"
        : "it may not accept this certificate or token (DOOZER_TLSCERT, DOOZER_TOKEN), or the credential has expired; see the node's log");
}

/// <summary>The addresses in a URI lead to two clusters.</summary>
internal sealed class OtherStoreException : CommandException
{
    internal OtherStoreException(ServerAddress one, string cluster, ServerAddress other, string otherCluster)
        : base($"{one} belongs to cluster {ServerError.Printable(cluster)} and {other} to cluster "
            + $"{ServerError.Printable(otherCluster)}; list addresses of only one cluster") => IsFinal = true;
}
