using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Handles a store that no peer supplies: creates it once this silo may, or reports what it waits for.</summary>
internal sealed partial class MissingStore(
    ReplicaHost host, ReplicaServices services, StoreBootstrap bootstrap, NodeJournal journal)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private const int ChecksBeforeWarning = 5;

    /// <summary>Gets whether the membership table had no row for the store at the last check.</summary>
    public bool HasNoRow { get; private set; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        StoreRow? row = null;
        for (var check = 1; MayChange(row) || check <= ChecksBeforeWarning; check++)
        {
            await Task.Delay(Interval, services.Time, cancellationToken);
            if (MayChange(row) && !HasCopy())
            {
                row = await bootstrap.DecideAsync(host.Store, hasState: false, isBootstrapNode: false, cancellationToken);
            }

            // A node that has ever had a state must never create another. The copy may have begun during the decision.
            if (HasCopy())
            {
                HasNoRow = false;
                return;
            }

            HasNoRow = row is null;
            if (row?.BootstrapNode == host.Self)
            {
                await CreateAsync(row, cancellationToken);
                return;
            }

            if (check == ChecksBeforeWarning)
            {
                Warn(row);
            }
        }
    }

    private static bool MayChange(StoreRow? row) => row is not { IsInMemory: false };

    // The memory is asked first, because a failed read of a damaged journal would stop a node that can still serve backups.
    private bool HasCopy() =>
        host.Machine is not null || host.SnapshotProgress is not null || journal.Journal.LoadSnapshot(host.Store) is not null;

    private void Warn(StoreRow? row)
    {
        if (row is null)
        {
            LogNotCreated(services.Logger, host.Store);
        }
        else if (host.Runner?.Snapshots.JoinFailure is { } failure)
        {
            StoreLogMessages.SnapshotFailed(services.Logger, host.Store, failure);
        }
        else
        {
            LogUnreachable(services.Logger, host.Store, row.BootstrapNode.Value);
        }
    }

    private async Task CreateAsync(StoreRow row, CancellationToken cancellationToken)
    {
        var state = FirstEntries.CreateState(row.ClusterId, services, isRunning: true);
        await services.Identity.AdoptClusterAsync(row.ClusterId, cancellationToken);
        await journal.SaveFirstStateAsync(host.Store, state, cancellationToken);
        var snapshot = SnapshotCodec.Decode(journal.Journal.LoadSnapshot(host.Store)!.Value.Chunks, host.StateOptions);
        host.PostWhenOpen((replica, nowMs, effects) => replica.Install(snapshot, nowMs, effects));
        StoreLogMessages.Bootstrapped(services.Logger, host.Store, row.ClusterId, host.Self);
    }

    [LoggerMessage(64, LogLevel.Warning,
        "Store {Store} does not exist yet, because no silo that lists it may create it. Add it to an existing storage silo "
        + "that has a disk and is not a standby.")]
    private static partial void LogNotCreated(ILogger logger, string store);

    [LoggerMessage(65, LogLevel.Warning,
        "Store {Store} was created by node {Node}, but no silo has supplied a copy. Start a silo that has one. Only if all "
        + "copies are permanently lost, add the store and that node to DoozerOptions.AbandonedStores on a voter with a disk; "
        + "with doozerd, choose another name for the store.")]
    private static partial void LogUnreachable(ILogger logger, string store, string node);
}
