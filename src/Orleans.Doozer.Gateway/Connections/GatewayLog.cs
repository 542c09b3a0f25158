using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>The gateway's log messages. They never contain secrets, values or paths.</summary>
internal static partial class GatewayLog
{
    [LoggerMessage(1, LogLevel.Debug, "Client {Connection} at {Remote} connected.")]
    public static partial void Connected(this ILogger logger, string connection, object? remote);

    [LoggerMessage(2, LogLevel.Debug, "Client {Connection} disconnected.")]
    public static partial void Disconnected(this ILogger logger, string connection);

    [LoggerMessage(3, LogLevel.Warning, "Disconnecting client {Connection} at {Remote}: {Reason}.")]
    public static partial void Protested(this ILogger logger, string connection, object? remote, string reason);

    [LoggerMessage(
        4, LogLevel.Warning, "Disconnecting client {Connection} at {Remote}, because it is too slow: {Reason}.")]
    public static partial void TooSlow(this ILogger logger, string connection, object? remote, string reason);

    [LoggerMessage(6, LogLevel.Error, "Unexpected error in a request of client {Connection} with verb {Verb}; please report it.")]
    public static partial void RequestFailed(this ILogger logger, Exception problem, string connection, int verb);

    [LoggerMessage(7, LogLevel.Error, "Unexpected error in the connection of client {Connection}; please report it.")]
    public static partial void ConnectionFailed(this ILogger logger, Exception problem, string connection);
}
