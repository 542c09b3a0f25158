using System.Text;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Gathers the facts for <see cref="StoreRules.Decide"/> and carries out its steps. The membership table outlives a node's
/// disk, so a node whose disk was replaced finds the store's row there and joins.
/// </summary>
internal sealed class StoreBootstrap(
    IMembershipTable table, NodeIdentity identity, IGrainFactory grains, NodeLocator locator, DoozerOptions options,
    TimeProvider time, ILogger logger)
{
    // This type is internal to Orleans, so it is matched by name.
    private const string DevelopmentTableType = "SystemTargetBasedMembershipTable";

    private const string NewcomerRecord = "newcomer";
    private const int InitialSilos = 3;

    private readonly bool _hadNoCluster = identity.ClusterId is null;
    private readonly GrainPeers _peers = new(grains, locator);
    private Task _previous = Task.CompletedTask;
    private bool _hasOpenedStore;

    public StoreTable Table { get; } = new(table, options, time, logger);

    /// <summary>Gets a function that reads this silo's copy of the default store, and returns null if there is none.</summary>
    public Func<MemberFacts?> ReadMembers { get; init; } = () => null;

    /// <summary>Gets the records in which a new silo notes its stores, so that a restart does not let it create them.</summary>
    public INodeRecords? Records { get; init; }

    /// <summary>Gets whether the journal had no store when the silo started.</summary>
    public bool StartedEmpty { get; init; }

    // A new doozerd node already has a cluster, which it learns from the membership register before its silo starts.
    private bool IsFirstStart => _hadNoCluster || StartedEmpty;

    // In doozerd, FirstVoters follows from the node list, and a new node's list may name a single peer.
    private int SilosOfNewStore => options is { HasApplication: true, FirstVoters: { } voters } ? voters : InitialSilos;

    /// <summary>Finds or inserts the row of a store, waiting for as long as the table is unavailable.</summary>
    /// <param name="store">The store.</param>
    /// <param name="hasState">Whether this node has a state of it.</param>
    /// <param name="isBootstrapNode">Whether this node bootstrapped the cluster, which overrides the option <c>Join</c>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The row, or null if there is none yet and this node joins.</returns>
    /// <exception cref="JournalException">This node's data belongs to another cluster.</exception>
    public async Task<StoreRow?> DecideAsync(
        string store, bool hasState, bool isBootstrapNode, CancellationToken cancellationToken)
    {
        // Each decision depends on the earlier ones, so concurrent calls take turns.
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await Interlocked.Exchange(ref _previous, done.Task);
        try
        {
            return await DecideInTurnAsync(store, hasState, isBootstrapNode, cancellationToken);
        }
        finally
        {
            done.SetResult();
        }
    }

    private async Task<StoreRow?> DecideInTurnAsync(
        string store, bool hasState, bool isBootstrapNode, CancellationToken cancellationToken)
    {
        var surveyor = new StoreSurveyor(store, identity, _peers, locator, time, logger);
        var newClusterId = DataDirectory.NewClusterId();
        for (; ; await Task.Delay(StoreTable.RetryDelay, time, cancellationToken))
        {
            var rows = await Table.ReadAsync(store, cancellationToken);
            if (StoreRows.IsAbandoned(rows, store, identity.Self))
            {
                throw new JournalException($"This node cannot open the store '{store}', because its copy was abandoned and the "
                    + "store was created again. Start this node with an empty data directory.");
            }

            var facts = StoreRows.Describe(rows, store);
            var (step, row) = StoreRules.Decide(OwnFacts(), facts, others: null, newClusterId);
            if (step == StoreStep.AskOthers)
            {
                var others = await surveyor.SurveyAsync(rows, options.InheritsFromDefault(store), cancellationToken);
                (step, row) = StoreRules.Decide(OwnFacts(), facts, others, newClusterId);
            }

            if (step == StoreStep.Refuse)
            {
                throw new JournalException(Describe(store, row!));
            }

            if (step is StoreStep.Register or StoreStep.Bootstrap)
            {
                var isInserted = await Table.TryInsertAsync(rows, store, row!, cancellationToken);
                step = isInserted ? StoreStep.Open : StoreStep.Wait;
            }

            if (step == StoreStep.Open)
            {
                if (row is null && StoreRules.IsNewcomer(OwnFacts(), facts))
                {
                    await RecordNewcomerAsync(cancellationToken);
                }

                ReportSplit(rows);
                _hasOpenedStore = true;
                return row;
            }
        }

        StoreFacts OwnFacts() => new(identity.Self, identity.ClusterId, hasState, options.MustJoin(store) && !isBootstrapNode)
        {
            HasOpenedStore = _hasOpenedStore,
            RequiredSilos = !hasState && HasJoinedWith(store) ? SilosOfNewStore : 0,
            Abandoned = options.AbandonedStores.TryGetValue(store, out var lost) ? lost : null,
            IsInMemory = options.InMemory,
            IsBootstrapNode = isBootstrapNode,
            IsDefaultStore = store == DoozerOptions.DefaultStore,
            InheritsFromDefault = options.InheritsFromDefault(store),
            Members = ReadMembers(),
        };
    }

    private async Task RecordNewcomerAsync(CancellationToken cancellationToken)
    {
        if (IsFirstStart && Records is { } records && records.GetRecord(NewcomerRecord) is null)
        {
            var stores = Encoding.UTF8.GetBytes(string.Join('/', options.Stores));
            await records.PutRecordAsync(NewcomerRecord, stores, cancellationToken);
        }
    }

    /// <summary>Warns if this node bootstrapped a store without being able to see whether other silos have one.</summary>
    public void WarnIfAlone(string store, ISiloList? silos)
    {
        if (silos is { Count: 1, IsStandalone: false } && options.HasApplication)
        {
            StoreLogMessages.BootstrappedAlone(
                logger,
                store,
                "the list of silos names only this one",
                $"name all storage silos in {silos.Setting} on each of them");
        }
        else if (table.GetType().Name == DevelopmentTableType && !options.InMemory)
        {
            StoreLogMessages.BootstrappedAlone(
                logger,
                store,
                "the membership table is in the memory of one silo (UseLocalhostClustering)",
                "use a table that outlives each of them, such as that of UseDoozerClustering");
        }
    }

    private bool HasJoinedWith(string store) =>
        IsFirstStart || Encoding.UTF8.GetString(Records?.GetRecord(NewcomerRecord) ?? []).Split('/').Contains(store);

    private string Describe(string store, StoreRow row) =>
        $"This node cannot open the store '{store}'. Its data belongs to cluster {identity.ClusterId}, but the other silos serve "
        + $"cluster {row.ClusterId}, and two stores must not serve side by side. Delete neither before you know which one to "
        + "keep. To keep that of the silos, start this node with an empty data directory: it then joins. To keep this one, stop "
        + "all silos, move the data directories of the other store away, empty Orleans' membership table, and start this node "
        + "first.";

    // The silo still starts, because the application must be able to copy its data out of the stores that it can reach.
    private void ReportSplit(MembershipTableData table)
    {
        if (_hasOpenedStore)
        {
            return;
        }

        var rows = options.Stores.Select(store => (Store: store, Row: StoreRows.Find(table, store)))
            .Where(found => found.Row is not null).ToList();
        if (StoreRules.IsSplit(rows.Select(found => found.Row!)))
        {
            StoreLogMessages.Split(logger, string.Join(", ", rows.Select(found => $"{found.Store}: {found.Row!.ClusterId}")));
        }
    }
}
