using Microsoft.Extensions.Logging;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Console;
using Orleans.Doozer.Operations.Health;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Logs when a store becomes nearly full, becomes full, and has room again.</summary>
internal sealed partial class CapacityLog(string store, ILogger logger)
{
    // A store that hovers around a threshold must not log each crossing.
    private const int HysteresisPercent = 5;

    private bool _hasWarned;
    private bool _wasFull;
    private bool _neededDiskSpace;

    /// <summary>Warns if the request results of busy stores would take half of a share, because no delete frees them.</summary>
    public static void CheckFixedCosts(int stores, CapacityShare memory, CapacityShare disk, ILogger logger)
    {
        var requests = (long)stores * new StateMachineOptions().Requests;
        Check("memory", requests * MemoryCost.RequestBytes, memory);
        Check("disk space", requests * SnapshotCodec.RequestBytes, disk);

        void Check(string resource, long bytes, CapacityShare share)
        {
            if (bytes > share.MaxDataBytes / 2)
            {
                LogFixedCosts(logger, resource, stores, ByteSize.Format(bytes), ByteSize.Format(share.MaxDataBytes));
            }
        }
    }

    public void Observe(StoreCapacity capacity)
    {
        if (capacity.NeedsWarning && !_hasWarned)
        {
            _hasWarned = true;
            LogNearlyFull(logger, store, capacity.Description, capacity.Remedy);
        }
        else if (_hasWarned && capacity.ProjectedPercent < Ceiling.WarningPercent - HysteresisPercent)
        {
            _hasWarned = false;
            LogHasRoom(logger, store, capacity.Description);
        }

        // A store that was already full logs again when deleting stops being a remedy.
        if ((capacity.IsFull && !_wasFull) || (capacity.NeedsDiskSpace && !_neededDiskSpace))
        {
            _wasFull = true;
            _neededDiskSpace = capacity.NeedsDiskSpace;
            LogFull(logger, store, capacity.Description, capacity.Remedy);
        }
        else if (capacity.Percent < 100 - HysteresisPercent)
        {
            _wasFull = false;
            _neededDiskSpace = false;
        }
    }

    [LoggerMessage(20, LogLevel.Error, "Store {Store} is full on this node: {Use}. "
        + "If it is full on the leader, writes that enlarge it are rejected. {Remedy}")]
    private static partial void LogFull(ILogger logger, string store, string use, string remedy);

    [LoggerMessage(60, LogLevel.Warning, "Store {Store} is nearly full: {Use}. {Remedy}")]
    private static partial void LogNearlyFull(ILogger logger, string store, string use, string remedy);

    [LoggerMessage(61, LogLevel.Information, "Store {Store} has room again: {Use}")]
    private static partial void LogHasRoom(ILogger logger, string store, string use);

    [LoggerMessage(62, LogLevel.Warning, "This node has too little {Resource} for its stores ({Stores}): the results of their "
        + "recent requests can take {Results} of the {Share} for files, and no delete frees them. "
        + "Give it more, or use fewer stores")]
    private static partial void LogFixedCosts(ILogger logger, string resource, int stores, string results, string share);
}
