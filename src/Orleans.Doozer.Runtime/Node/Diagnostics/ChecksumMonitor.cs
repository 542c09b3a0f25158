using Microsoft.Extensions.Logging;
using Orleans.Doozer.Operations.Health;

namespace Orleans.Doozer.Runtime.Diagnostics;

/// <summary>Compares a store's checksums across its nodes. It has no timer: only a reader of the metrics starts it.</summary>
internal sealed partial class ChecksumMonitor(IStoreInspector inspector, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private long? _comparedAt;
    private volatile bool _differs;

    /// <summary>Starts a comparison if one is due, and returns whether the last one named this node.</summary>
    public bool PollDiffers()
    {
        lock (_gate)
        {
            if (_comparedAt is { } last && time.GetElapsedTime(last) < Interval)
            {
                return _differs;
            }

            _comparedAt = time.GetTimestamp();
        }

        _ = CompareAsync();
        return _differs;
    }

    private async Task CompareAsync()
    {
        try
        {
            var replies = await NodeQuery.QueryAllAsync(inspector.Nodes, inspector.GetStatusAsync, time);
            var reports = replies.Where(reply => reply.Answer is not null).Select(reply => StatusReports.Of(reply.Answer!));
            _differs = StateDifference.Find(reports)?.Nodes.Contains(inspector.Self.Value) == true;
        }
        catch (ObjectDisposedException)
        {
            // A reader can outlive the silo, whose services are disposed when it stops.
        }
        catch (Exception exception)
        {
            LogFailed(logger, exception);
        }
    }

    [LoggerMessage(182, LogLevel.Error, "Unexpected error while comparing the nodes' checksums; please report it.")]
    private static partial void LogFailed(ILogger logger, Exception exception);
}
