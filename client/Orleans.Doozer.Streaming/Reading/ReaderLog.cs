using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>Logs for the reader of one queue. A warning that can repeat quickly appears once a minute.</summary>
internal sealed partial class ReaderLog(ILogger logger, StreamFiles files, string directory, TimeProvider time)
{
    private readonly WarningLimit _reads = new(time);
    private readonly WarningLimit _removals = new(time);
    private readonly WarningLimit _lookups = new(time);
    private readonly WarningLimit _attempts = new(time);
    private readonly WarningLimit _filters = new(time);
    private readonly WarningLimit _drops = new(time);
    private readonly WarningLimit _absences = new(time);
    private readonly WarningLimit _records = new(time);
    private readonly WarningLimit _refusals = new(time);

    public void ReadFailed(Exception exception)
    {
        var level = _reads.NextLevel();
        LogReadFailed(logger, level, exception, directory);
    }

    public void KeyMissing(DoozerEntry file)
    {
        var level = _reads.NextLevel();
        LogKeyMissing(logger, level, directory, file.Path);
    }

    public void RemovalFailed(Exception exception)
    {
        var level = _removals.NextLevel();
        LogRemovalFailed(logger, level, exception, directory);
    }

    public void SubscriptionsFailed(StreamId stream, Exception exception)
    {
        var level = _lookups.NextLevel();
        LogSubscriptionsFailed(logger, level, exception, stream);
    }

    public void Found(StreamId stream, List<Subscription> subscriptions)
    {
        if (subscriptions.Find(static each => each.Obstacle?.Kind == AnswerKind.Absent) is { } absent)
        {
            var level = _absences.NextLevel();
            LogAbsent(logger, level, stream, absent.Subscriber.Type, absent.Obstacle!.Reason);
        }
    }

    public void AttemptFailed(FailedAttempt attempt)
    {
        var level = _attempts.NextLevel();
        LogAttemptFailed(logger, level, attempt.Answer.Exception, attempt.Subscription.Subscriber, attempt.Stream);
    }

    public void NoRoom(StreamId stream, Answer answer)
    {
        var level = _refusals.NextLevel();
        LogNoRoom(logger, level, stream, answer.Reason);
    }

    public void RecordFailed(Blockage blockage, Exception exception)
    {
        var level = _records.NextLevel();
        LogRecordFailed(logger, level, exception, blockage.Batch.Stream, blockage.Failures.Count > 0 ? blockage.Failures[0] : null);
    }

    public void NotificationFailed(FailedAttempt attempt, Exception exception) =>
        LogNotificationFailed(logger, exception, attempt.Subscription.Subscriber);

    public void ProgressUnknown(GrainId subscriber, Exception exception) => LogProgressUnknown(logger, exception, subscriber);

    public void FilterFailed(StreamId stream, Exception exception)
    {
        var level = _filters.NextLevel();
        LogFilterFailed(logger, level, exception, stream);
    }

    public void Dropped(StreamId stream)
    {
        var level = _drops.NextLevel();
        LogDropped(logger, level, stream, directory);
    }

    public void StoppedBeforeRemoval() => LogStoppedBeforeRemoval(logger, directory);

    public void Moved(Move move)
    {
        var path = files.FailedPathOf(move.Path);
        if (move.Batch is { } batch)
        {
            LogUndelivered(logger, batch.Stream, path, move.Failures.Count, move.Failures[0]);
        }
        else
        {
            LogUnreadable(logger, path, move.Failures[0]);
        }
    }

    [LoggerMessage(1, LogLevel.Error,
        "Events of the stream {Stream} are kept in {Path}, because {Count} of its subscribers did not handle them. {Failure}. "
        + "Read them with 'doozer streams show', and after the repair, deliver them again with 'doozer streams retry'.")]
    private static partial void LogUndelivered(ILogger logger, StreamId stream, string path, int count, Failure failure);

    [LoggerMessage(2, LogLevel.Error, "A queued file was not delivered, and is kept in {Path}: {Failure}.")]
    private static partial void LogUnreadable(ILogger logger, string path, Failure failure);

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

    [LoggerMessage(EventId = 6, Message =
        "The events of the stream {Stream} are delayed, because its subscriptions could not be read or updated. The reader keeps "
        + "trying. If this continues, check the grain storage PubSubStore and 'doozer status'.")]
    private static partial void LogSubscriptionsFailed(ILogger logger, LogLevel level, Exception exception, StreamId stream);

    [LoggerMessage(EventId = 7, Message =
        "The subscriber {Subscriber} of the stream {Stream} has failed an attempt. After its last attempt, the events move to "
        + "'failed'.")]
    private static partial void LogAttemptFailed(
        ILogger logger, LogLevel level, Exception? exception, GrainId subscriber, StreamId stream);

    [LoggerMessage(8, LogLevel.Debug, "The subscriber {Subscriber} was not notified of its failed attempt")]
    private static partial void LogNotificationFailed(ILogger logger, Exception exception, GrainId subscriber);

    [LoggerMessage(EventId = 9, Message =
        "Events of the stream {Stream} are delivered unfiltered, because the IStreamFilter failed. Repair the filter.")]
    private static partial void LogFilterFailed(ILogger logger, LogLevel level, Exception exception, StreamId stream);

    [LoggerMessage(EventId = 10, Message =
        "Events of the stream {Stream} were deleted from {Queue}, because the stream has no subscriber. If it should have one, "
        + "check its namespace and key. The metric doozer.stream.dropped counts all such batches.")]
    private static partial void LogDropped(ILogger logger, LogLevel level, StreamId stream, string queue);

    [LoggerMessage(EventId = 11, Message = "Events of the stream {Stream} wait for '{Class}': {Reason}.")]
    private static partial void LogAbsent(ILogger logger, LogLevel level, StreamId stream, GrainType @class, string reason);

    [LoggerMessage(EventId = 12, Message =
        "The queue {Queue} waits, because this silo lacks the encryption key of {Path}. Give all silos the same keys. After the "
        + "time of all attempts, such files move to 'failed'.")]
    private static partial void LogKeyMissing(ILogger logger, LogLevel level, string queue, string path);

    [LoggerMessage(EventId = 13, Message =
        "The store did not record why the stream {Stream} waits, so 'doozer streams' may lack the reason: {Failure}. Delivery is "
        + "unaffected. If this continues, check 'doozer status'.")]
    private static partial void LogRecordFailed(
        ILogger logger, LogLevel level, Exception exception, StreamId stream, Failure? failure);

    [LoggerMessage(EventId = 14, Message = "Events of the stream {Stream} wait for room, and do not fail: {Reason}.")]
    private static partial void LogNoRoom(ILogger logger, LogLevel level, StreamId stream, string reason);

    [LoggerMessage(15, LogLevel.Debug, "The silo of {Subscriber} did not report the progress of a slow call.")]
    private static partial void LogProgressUnknown(ILogger logger, Exception exception, GrainId subscriber);
}
