using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Handles a store that no peer supplies: creates it once enough silos list it, or reports what it waits for.</summary>
internal sealed partial class MissingStore(
    StoreHost host, StoreHostServices services, StoreBootstrap bootstrap, NodeJournal journal)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private const int ChecksBeforeWarning = 5;

    /// <summary>Gets whether the membership table had no row for the store at the last check.</summary>
    public bool HasNoRow { get; private set; }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        StoreRow? row = null;
        for (var check = 1; row is null || check <= ChecksBeforeWarning; check++)
        {
            await Task.Delay(Interval, services.Time, cancellationToken);

            // A node that has ever had a state must never create another.
            if (host.SnapshotProgress is not null || journal.Journal.LoadSnapshot(host.Store) is not null)
            {
                return;
            }

            row ??= await bootstrap.DecideAsync(host.Store, hasState: false, isBootstrapNode: false, cancellationToken);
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

    private void Warn(StoreRow? row)
    {
        if (row is null)
        {
            LogNotCreated(services.Logger, host.Store);
        }
        else
        {
            LogUnreachable(services.Logger, host.Store, row.BootstrapNode.Value);
        }
    }

    // Clients can already write, so the first entries are part of the first state.
    private async Task CreateAsync(StoreRow row, CancellationToken cancellationToken)
    {
        var genesis = FirstEntries.Genesis(host.Self, services.Options);
        var machine = StateMachine.CreateGenesis([.. genesis, ControlFiles.RecordFormat(host.Self)], host.StateOptions);
        await services.Identity.AdoptClusterAsync(row.ClusterId, cancellationToken);
        await journal.SaveFirstStateAsync(host.Store, machine.CaptureAt(machine.Applied), cancellationToken);
        var snapshot = SnapshotCodec.Decode(journal.Journal.LoadSnapshot(host.Store)!.Value.Chunks, host.StateOptions);
        host.PostWhenOpen((replica, nowMs, effects) => replica.Install(snapshot, nowMs, effects));
        StoreLogMessages.Bootstrapped(services.Logger, host.Store, row.ClusterId, host.Self);
    }

    [LoggerMessage(64, LogLevel.Warning,
        "Store {Store} does not exist yet, because too few silos list it. Add it to one of the existing storage silos.")]
    private static partial void LogNotCreated(ILogger logger, string store);

    [LoggerMessage(65, LogLevel.Warning,
        "Store {Store} was created by node {Node}, but no silo has supplied a copy. Start a silo that has one. Only if all "
        + "copies are permanently lost, add the store and that node to DoozerOptions.AbandonedStores.")]
    private static partial void LogUnreachable(ILogger logger, string store, string node);
}
