using System.Net.Sockets;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The reason why connecting to one address failed.</summary>
internal sealed record ConnectFailure(string Address, string Reason)
{
    /// <summary>The timeout for connecting to a node, including the handshake.</summary>
    internal static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(2);

    /// <inheritdoc/>
    public override string ToString() => $"{Address} ({Reason})";

    /// <summary>Describes why a connection attempt failed.</summary>
    internal static string Describe(Exception exception) => exception switch
    {
        SocketException problem => Describe(problem),
        ConnectionLostException => "connection broke",
        OperationCanceledException => $"no answer within {ConnectTimeout.TotalSeconds:0} s",
        _ => exception.Message,
    };

    internal static string Describe(SocketException exception) => exception.SocketErrorCode switch
    {
        SocketError.ConnectionRefused => "connection refused",
        SocketError.ConnectionReset => "connection reset",
        SocketError.HostNotFound or SocketError.NoData or SocketError.TryAgain => "host name not found",
        SocketError.HostUnreachable => "host unreachable",
        SocketError.NetworkUnreachable => "network unreachable",
        SocketError.TimedOut => "timed out",
        SocketError code => code.ToString(),
    };
}

/// <summary>None of the addresses could be used; nothing was sent.</summary>
internal sealed class CannotConnectException(IReadOnlyList<ConnectFailure> failures)
    : CommandException($"cannot connect: tried {string.Join(", ", failures)}")
{
    internal IReadOnlyList<ConnectFailure> Failures { get; } = failures;
}
