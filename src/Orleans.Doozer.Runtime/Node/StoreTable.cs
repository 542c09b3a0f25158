using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Reads and inserts the <see cref="StoreRows"/>, waiting for as long as the membership table is unavailable.</summary>
internal sealed class StoreTable(IMembershipTable table, DoozerOptions options, TimeProvider time, ILogger logger)
{
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    private volatile MembershipTableData? _lastRows;

    public async Task<MembershipTableData> ReadAsync(string store, CancellationToken cancellationToken)
    {
        // The row of a store on disk is permanent, so one read serves all such stores.
        if (_lastRows is { } known && StoreRows.Find(known, store) is { IsInMemory: false }
            && !options.AbandonedStores.ContainsKey(store))
        {
            return known;
        }

        while (true)
        {
            try
            {
                _lastRows = await table.ReadAllAsync(cancellationToken);
                return _lastRows;
            }
            catch (Exception exception) when (exception is not OperationCanceledException)
            {
                // The table responded a moment ago, so retry. An exception here would stop the silo.
                StoreLogMessages.TableSilent(logger, store, exception.Message);
                await Task.Delay(RetryDelay, time, cancellationToken);
            }
        }
    }

    /// <summary>Inserts the row of a store, unless the table has changed since it was read.</summary>
    public async Task<bool> TryInsertAsync(
        MembershipTableData rows, string store, StoreRow row, CancellationToken cancellationToken)
    {
        try
        {
            var entry = StoreRows.Encode(rows, store, row);
            return await table.InsertRowAsync(entry, rows.Version.Next(), cancellationToken);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            // The insert may have succeeded anyway, which the next read shows.
            StoreLogMessages.NotEntered(logger, store, exception.Message);
            return false;
        }
    }

    /// <summary>Records that a disk is about to hold a cluster's store, so that no silo creates the store again.</summary>
    /// <exception cref="DoozerException">The table names another cluster.</exception>
    public async Task MoveToDiskAsync(string store, string clusterId, CancellationToken cancellationToken)
    {
        while (true)
        {
            var rows = await ReadAsync(store, cancellationToken);
            var facts = StoreRows.Describe(rows, store);
            if (!StoreRules.MayCopy(facts, clusterId))
            {
                throw new DoozerException(
                    DoozerErrorCode.Other, $"the source belongs to cluster {clusterId}, which was replaced; restart that silo");
            }

            var durable = StoreRules.MoveToDisk(facts.Row, clusterId);
            if (durable is null || await TryInsertAsync(rows, store, durable, cancellationToken))
            {
                return;
            }

            await Task.Delay(RetryDelay, time, cancellationToken);
        }
    }
}
