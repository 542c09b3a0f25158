using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Log messages about the application's own locks.</summary>
internal static partial class LockLog
{
    [LoggerMessage(2, LogLevel.Warning,
        "This process waits for the lock '{Name}', which it holds itself. If the code that holds it is the one that waits, "
        + "this is a deadlock.")]
    public static partial void WaitsForItself(this ILogger logger, string name);

    [LoggerMessage(12, LogLevel.Warning,
        "The lock '{Name}' is lost: {Reason}. The work that it protects must stop; observe IDoozerLock.Lost.")]
    public static partial void LockLost(this ILogger logger, string name, string reason);
}
