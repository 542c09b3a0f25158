using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>What an application's log says of its own locks.</summary>
internal static partial class LockLog
{
    [LoggerMessage(1, LogLevel.Warning,
        "The lock '{Name}' stays held for as long as this process lives: it was taken {Place}, and its handle was dropped. To "
        + "release it, dispose of the handle "
        + "(await using). To hold it deliberately without this warning, keep a reference to the handle.")]
    public static partial void Forgotten(this ILogger logger, string name, string place);

    [LoggerMessage(2, LogLevel.Warning,
        "This process waits for the lock '{Name}', which it holds itself: it was taken {Place}. If the code that holds it is "
        + "the one that waits, this is a deadlock.")]
    public static partial void WaitsForItself(this ILogger logger, string name, string place);
}
