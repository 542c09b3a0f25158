using System.ComponentModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Logs changes below <c>/ctl</c> and denied requests, with their callers, to the category <c>Orleans.Doozer.Audit</c>. It never
/// logs values or secrets. Each caller is limited to a number of lines per minute, followed by a count of the suppressed ones.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class AuditTrail
{
    private const string Category = "Orleans.Doozer.Audit";
    private const int ChangesPerMinute = 100;
    private const int DenialsPerMinute = 5;
    private const int PathsPerLine = 10;
    private readonly ILogger _logger;
    private readonly Quota _changes;
    private readonly Quota _denials;

    /// <summary>Creates an audit trail. If <paramref name="time"/> is null, it uses the system clock.</summary>
    public AuditTrail(ILoggerFactory loggers, [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider? time = null)
    {
        _logger = loggers.CreateLogger(Category);
        _changes = new(ChangesPerMinute, time ?? TimeProvider.System, (who, count) => MoreChanges(_logger, who, count));
        _denials = new(DenialsPerMinute, time ?? TimeProvider.System, (who, count) => MoreRefusals(_logger, who, count));
    }

    /// <summary>Logs a client's write if it affects control files.</summary>
    public void RecordWrite(WriteRequest request, WriteReply reply)
    {
        ArgumentNullException.ThrowIfNull(request);
        ArgumentNullException.ThrowIfNull(reply);
        var transaction = request.Transaction;
        if (!transaction.TouchesControl || !_logger.IsEnabled(LogLevel.Information))
        {
            return;
        }

        var who = request.By ?? $"client {request.Id.Client}";
        if (!_changes.TryTake(who))
        {
            return;
        }

        var ranElse = reply.Error == DoozerErrorCode.RevisionMismatch && transaction.Else.Length > 0;
        var changes = Describe(ranElse ? transaction.Else : transaction.Then);
        if (reply.Error == DoozerErrorCode.None || ranElse)
        {
            Changed(_logger, who, reply.Revision.Value, changes);
        }
        else
        {
            Failed(_logger, who, reply.Error, changes);
        }
    }

    /// <summary>Logs a denied request.</summary>
    /// <param name="who">The caller's address, and its name if known.</param>
    /// <param name="what">The attempted action.</param>
    public void Refused(string who, string what)
    {
        if (_logger.IsEnabled(LogLevel.Warning) && _denials.TryTake(who))
        {
            Refused(_logger, who, what);
        }
    }

    private static string Describe(DoozerWrite[] writes) =>
        string.Join(", ", writes.Take(PathsPerLine).Select(write => $"{write.Kind} {write.Path}"))
        + (writes.Length > PathsPerLine ? ", ..." : "");

    [LoggerMessage(1, LogLevel.Information, "{Who} changed at revision {Revision}: {Changes}")]
    private static partial void Changed(ILogger logger, string who, long revision, string changes);

    [LoggerMessage(2, LogLevel.Information, "{Who} attempted a change that failed with {Error}: {Changes}")]
    private static partial void Failed(ILogger logger, string who, DoozerErrorCode error, string changes);

    [LoggerMessage(3, LogLevel.Warning, "{Who} was refused: {What}")]
    private static partial void Refused(ILogger logger, string who, string what);

    [LoggerMessage(4, LogLevel.Information, "{Who} made {Count} more changes within a minute")]
    private static partial void MoreChanges(ILogger logger, string who, int count);

    [LoggerMessage(5, LogLevel.Warning, "{Who} was refused {Count} more times within a minute")]
    private static partial void MoreRefusals(ILogger logger, string who, int count);

    /// <summary>
    /// Limits each caller's lines per minute. Callers are hashed onto a fixed set of counters, so an attacker with many addresses
    /// uses no additional memory.
    /// </summary>
    private sealed class Quota(int limit, TimeProvider time, Action<string, int> reportSuppressed)
    {
        private static readonly TimeSpan Window = TimeSpan.FromMinutes(1);
        private readonly int[] _counts = new int[256];

        public bool TryTake(string who)
        {
            var counter = (who.GetHashCode(StringComparison.Ordinal) & int.MaxValue) % _counts.Length;
            var count = Interlocked.Increment(ref _counts[counter]);
            if (count == 1)
            {
                _ = CloseWindowAsync(who, counter);
            }

            return count <= limit;
        }

        private async Task CloseWindowAsync(string who, int counter)
        {
            await Task.Delay(Window, time).ConfigureAwait(false);
            var count = Interlocked.Exchange(ref _counts[counter], 0);
            if (count > limit)
            {
                reportSuppressed(who, count - limit);
            }
        }
    }
}
