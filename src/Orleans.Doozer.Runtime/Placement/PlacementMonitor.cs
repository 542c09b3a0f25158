using Microsoft.Extensions.Logging;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>Logs why the rebalancing of a store is paused. It ignores brief pauses, which occur whenever a node joins.</summary>
internal sealed partial class PlacementMonitor(string store, ClusterPlacement? placement, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private long _checked = time.GetTimestamp();
    private string? _previous;
    private string? _logged;
    private Revision _revision;

    /// <summary>Determines whether further checks of a state would log nothing.</summary>
    public bool IsDone(StoreView view) => placement is null || (_revision == view.Revision && _previous == _logged);

    /// <summary>Checks the store's state, unless it was checked recently.</summary>
    public void Check(StoreView view)
    {
        if (placement is null || time.GetElapsedTime(_checked) < Interval)
        {
            return;
        }

        _checked = time.GetTimestamp();
        placement.FindTarget(store, view, out var pause);
        if (pause is null && _logged is not null)
        {
            LogResumed(logger, store);
            _logged = null;
        }
        else if (pause is not null && pause == _previous && pause != _logged)
        {
            LogPaused(logger, store, pause);
            _logged = pause;
        }

        _previous = pause;
        _revision = view.Revision;
    }

    [LoggerMessage(40, LogLevel.Warning, "Store {Store}: rebalancing is paused: {Reason}")]
    private static partial void LogPaused(ILogger logger, string store, string reason);

    [LoggerMessage(41, LogLevel.Information, "Store {Store}: rebalancing has resumed")]
    private static partial void LogResumed(ILogger logger, string store);
}
