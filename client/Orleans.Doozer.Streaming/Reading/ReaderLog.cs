using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>Logs for the reader of one queue. During an outage, it repeats each warning once a minute.</summary>
internal sealed partial class ReaderLog(ILogger logger, string directory, TimeProvider time)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromMinutes(1);

    private long? _readWarnedAt;
    private long? _removalWarnedAt;

    public void ReadFailed(Exception exception)
    {
        var level = ChooseLevel(ref _readWarnedAt);
        LogReadFailed(logger, level, exception, directory);
    }

    public void RemovalFailed(Exception exception)
    {
        var level = ChooseLevel(ref _removalWarnedAt);
        LogRemovalFailed(logger, level, exception, directory);
    }

    public void StoppedBeforeRemoval() => LogStoppedBeforeRemoval(logger, directory);

    public void Removed(Removal removal)
    {
        if (removal.FailedPath is not { } path)
        {
            return;
        }

        if (removal.Stream is { } stream)
        {
            LogUndelivered(logger, stream, path);
        }
        else
        {
            LogForeignFile(logger, directory, path);
        }
    }

    private LogLevel ChooseLevel(ref long? warnedAt)
    {
        if (warnedAt is { } last && time.GetElapsedTime(last) < WarningInterval)
        {
            return LogLevel.Debug;
        }

        warnedAt = time.GetTimestamp();
        return LogLevel.Warning;
    }

    [LoggerMessage(1, LogLevel.Error,
        "Events of the stream {Stream} were not delivered, because a subscriber failed in all attempts. They are kept in {Path}. "
        + "Repair the subscriber, and deliver them again as docs/guides/streams.md describes.")]
    private static partial void LogUndelivered(ILogger logger, StreamId stream, string path);

    [LoggerMessage(2, LogLevel.Error,
        "A file in the queue {Queue} was not delivered, because it is not a batch of events. It is kept in {Path}. "
        + "Inspect it with 'doozer get', and delete it.")]
    private static partial void LogForeignFile(ILogger logger, string queue, string path);

    [LoggerMessage(EventId = 3, Message =
        "The queue {Queue} was not read, so its events are delayed. The reader keeps trying. If this continues, check "
        + "'doozer status' and this process's permissions.")]
    private static partial void LogReadFailed(ILogger logger, LogLevel level, Exception exception, string queue);

    [LoggerMessage(EventId = 4, Message =
        "Finished events were not removed from the queue {Queue}, so a restart would repeat them. The reader keeps trying. "
        + "If this continues, check 'doozer status' and this process's permissions.")]
    private static partial void LogRemovalFailed(ILogger logger, LogLevel level, Exception exception, string queue);

    [LoggerMessage(5, LogLevel.Warning,
        "Finished events were not removed from the queue {Queue}, because its reader stopped before the store answered. "
        + "The next reader may deliver them again.")]
    private static partial void LogStoppedBeforeRemoval(ILogger logger, string queue);
}
