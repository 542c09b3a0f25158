using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>The journal's log messages.</summary>
internal static partial class JournalLog
{
    [LoggerMessage(EventId = 2001, Level = LogLevel.Information,
        Message = "Journal '{Path}' opened: node {Node}, cluster {Cluster}")]
    public static partial void Opened(ILogger logger, string path, string node, string cluster);

    [LoggerMessage(EventId = 2007, Level = LogLevel.Information,
        Message = "Journal '{Path}' was migrated from format 3. The old data is in {Backup} and votes-*.log; "
            + "delete these files after you have verified the upgrade")]
    public static partial void Migrated(ILogger logger, string path, string backup);

    [LoggerMessage(EventId = 2008, Level = LogLevel.Warning,
        Message = "The data directory '{Path}' is on a network file system, whose locks and syncs may not protect the journal. "
            + "Use a local disk or a block volume")]
    public static partial void OnNetworkVolume(ILogger logger, string path);

    [LoggerMessage(EventId = 2010, Level = LogLevel.Warning, Message = "This node is not durable: {Warning}")]
    public static partial void OnVolatileStorage(ILogger logger, string warning);

    [LoggerMessage(EventId = 2009, Level = LogLevel.Warning, Message = "{Notice}")]
    public static partial void Unverified(ILogger logger, string notice);

    [LoggerMessage(EventId = 2002, Level = LogLevel.Warning,
        Message = "Journal '{Path}': a commit took {Milliseconds} ms; writes are slow while the disk is this slow")]
    public static partial void SlowSync(ILogger logger, string path, long milliseconds);

    [LoggerMessage(EventId = 2005, Level = LogLevel.Error,
        Message = "The disk of '{Path}' is full. This node does not vote, but still serves reads. "
            + "Free disk space; the node resumes automatically")]
    public static partial void Full(ILogger logger, string path);

    [LoggerMessage(EventId = 2006, Level = LogLevel.Information,
        Message = "The disk of '{Path}' has free space again; this node resumes voting")]
    public static partial void HasRoom(ILogger logger, string path);

    [LoggerMessage(EventId = 2003, Level = LogLevel.Critical, Message = "Journal stopped: {Reason}")]
    public static partial void Faulted(ILogger logger, string reason, Exception error);

    [LoggerMessage(EventId = 2004, Level = LogLevel.Error,
        Message = "Journal '{Path}': unexpected error in a callback or while closing the database; please report it")]
    public static partial void CallbackThrew(ILogger logger, string path, Exception error);
}
