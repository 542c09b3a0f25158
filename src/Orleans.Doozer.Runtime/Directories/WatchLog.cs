using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Runtime.Directories;

internal static partial class WatchLog
{
    [LoggerMessage(EventId = 60, Message = "Store {Store}: a call to the grain of directory {Path} failed; retrying. "
        + "Until it succeeds, streams that watch the directory move to another node, and long polls are delayed")]
    public static partial void DirectoryUnreachable(
        ILogger logger, LogLevel level, Exception exception, string store, string path);

    [LoggerMessage(61, LogLevel.Debug, "Store {Store}: the observer of subscription {Id} did not acknowledge attempt {Attempt}")]
    public static partial void ObserverFailed(ILogger logger, Exception exception, string store, Guid id, int attempt);

    [LoggerMessage(62, LogLevel.Debug, "Store {Store}: subscription {Id} is closed")]
    public static partial void SubscriptionClosed(ILogger logger, Exception? exception, string store, Guid id);
}
