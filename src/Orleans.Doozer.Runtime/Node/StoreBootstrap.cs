using System.Text;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Gathers the facts for <see cref="IdentityRules.OpenStore"/> and carries out its steps. The membership table outlives a node's
/// disk, so a node whose disk was replaced finds the store's row there and joins.
/// </summary>
internal sealed class StoreBootstrap(
    IMembershipTable table, NodeIdentity identity, IGrainFactory grains, NodeLocator locator, DoozerOptions options,
    TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    // This type is internal to Orleans, so it is matched by name.
    private const string DevelopmentTableType = "SystemTargetBasedMembershipTable";

    private const string NewcomerRecord = "newcomer";
    private const int InitialSilos = 3;

    private readonly bool _hadNoCluster = identity.ClusterId is null;
    private readonly GrainPeers _peers = new(grains, locator);
    private Task _previous = Task.CompletedTask;
    private MembershipTableData? _lastRows;
    private bool _hasOpenedStore;

    private enum Answer
    {
        NotListed,
        HasNone,
        HasStore,
        Silent,
    }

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
        var silentSince = time.GetTimestamp();
        var lastHeartbeat = DateTime.MinValue;
        var isNewcomer = false;
        StoreRow? surveyed = null;
        for (; ; await Task.Delay(RetryDelay, time, cancellationToken))
        {
            var rows = await ReadAsync(store, cancellationToken);
            if (StoreRows.IsAbandoned(rows, store, identity.Self))
            {
                throw new JournalException($"This node cannot open the store '{store}', because its copy was abandoned and the "
                    + "store was created again. Start this node with an empty data directory.");
            }

            var row = StoreRows.Find(rows, store);
            isNewcomer = row is null && !options.InMemory && HasJoinedWith(store) && StoreRows.FindAll(rows).Count > 0;
            var step = IdentityRules.OpenStore(OwnFacts(), row);
            if (step == StoreStep.AskOthers)
            {
                step = IdentityRules.OpenStore(OwnFacts(), row, await SurveyAsync(rows, row));
            }

            if (step is StoreStep.Register or StoreStep.Bootstrap)
            {
                var node = step == StoreStep.Bootstrap || isBootstrapNode ? identity.Self : NodeId.None;
                (step, row) = await CreateRowAsync(rows, row, node);
            }

            if (step == StoreStep.Refuse)
            {
                throw new JournalException(Describe(store, row!));
            }

            if (step == StoreStep.Open)
            {
                if (row is null && isNewcomer && IsFirstStart && Records is { } records
                    && records.GetRecord(NewcomerRecord) is null)
                {
                    var stores = Encoding.UTF8.GetBytes(string.Join('/', options.Stores));
                    await records.PutRecordAsync(NewcomerRecord, stores, cancellationToken);
                }

                ReportSplit(rows);
                _hasOpenedStore = true;
                return row;
            }
        }

        StoreFacts OwnFacts() => new(identity.Self, identity.ClusterId, hasState, options.MustJoin(store) && !isBootstrapNode)
        {
            HasOpenedStore = _hasOpenedStore,
            RequiredSilos = isNewcomer ? SilosOfNewStore : 0,
            Abandoned = options.AbandonedStores.TryGetValue(store, out var lost) ? lost : null,
        };

        async Task<(StoreStep Step, StoreRow? Row)> CreateRowAsync(MembershipTableData rows, StoreRow? replaced, NodeId node)
        {
            var existing = StoreRows.FindAll(rows);
            var decision = IdentityRules.DecideRow(OwnFacts(), replaced is { IsInMemory: true } ? replaced : null, existing);
            if (decision.Step != StoreStep.Bootstrap)
            {
                return (decision.Step, existing.LastOrDefault());
            }

            var row = new StoreRow(decision.ClusterId ?? DataDirectory.NewClusterId(), node, options.InMemory);
            var isInserted = await TryInsertAsync(rows, store, row, cancellationToken);
            return isInserted ? (StoreStep.Open, row) : (StoreStep.Wait, null);
        }

        async Task<StoreSurvey> SurveyAsync(MembershipTableData rows, StoreRow? found)
        {
            if (found != surveyed)
            {
                // Another silo has just created the store, and gets the whole timeout to become active.
                surveyed = found;
                silentSince = time.GetTimestamp();
            }

            if (found is { IsInMemory: true })
            {
                await RefreshPeersAsync(store, rows, cancellationToken);
            }

            var answers = await QueryPeersAsync(store);
            var silent = answers.Keys.Where(node => answers[node] == Answer.Silent).ToList();
            var heartbeat = LastHeartbeat(rows, silent);
            if (heartbeat > lastHeartbeat)
            {
                (lastHeartbeat, silentSince) = (heartbeat, time.GetTimestamp());
            }

            var listedBy = 1 + answers.Count(peer => peer.Value == Answer.HasNone);
            var isAlive = found is { IsInMemory: true } && !HasDied(rows, found.BootstrapNode);
            return new(answers.ContainsValue(Answer.HasStore), silent.Count > 0, isAlive, time.GetElapsedTime(silentSince))
            {
                ListedBy = answers.ContainsValue(Answer.NotListed) ? listedBy : null,
            };
        }
    }

    /// <summary>Warns if this node bootstrapped a store without being able to see whether other silos have one.</summary>
    public void WarnIfAlone(string store, ISiloList? silos)
    {
        if (silos is { Count: 1 } && options.HasApplication)
        {
            StoreLogMessages.BootstrappedAlone(
                logger,
                store,
                "the list of silos names only this one",
                "give UseDoozerClustering the same list of all silos on each of them");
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

    // A silo that still writes heartbeats may be unreachable only from this one, and may have the store on its disk.
    private static DateTime LastHeartbeat(MembershipTableData rows, List<NodeId> silent) => rows.Members.Select(row => row.Item1)
        .Where(row => silent.Exists(node => node.Value == row.SiloName)).Select(row => row.IAmAliveTime).DefaultIfEmpty().Max();

    // Only the Dead status counts. A starting silo does not respond until it is active, and is briefly missing from the table.
    private static bool HasDied(MembershipTableData rows, NodeId node) =>
        rows.Members.Any(row => row.Item1.SiloName == node.Value && row.Item1.Status == SiloStatus.Dead);

    private bool HasJoinedWith(string store) =>
        IsFirstStart || Encoding.UTF8.GetString(Records?.GetRecord(NewcomerRecord) ?? []).Split('/').Contains(store);

    private async Task<MembershipTableData> ReadAsync(string store, CancellationToken cancellationToken)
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
        if (IdentityRules.IsSplit(rows.Select(found => found.Row!)))
        {
            StoreLogMessages.Split(logger, string.Join(", ", rows.Select(found => $"{found.Store}: {found.Row!.ClusterId}")));
        }
    }

    /// <summary>Inserts the row of a store, unless the table has changed since it was read.</summary>
    private async Task<bool> TryInsertAsync(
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

    // This silo is not in the table yet, so it gets no gossip. It would miss a silo that became active after its own start, and
    // replace that silo's store.
    private async Task RefreshPeersAsync(string store, MembershipTableData rows, CancellationToken cancellationToken)
    {
        try
        {
            await locator.RefreshAsync(rows.Version, cancellationToken);
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            StoreLogMessages.TableSilent(logger, store, exception.Message);
        }
    }

    private async Task<Dictionary<NodeId, Answer>> QueryPeersAsync(string store)
    {
        var others = locator.ActiveNodes().Where(node => node != identity.Self).Distinct().ToList();
        var answers = await Task.WhenAll(others.Select(node => QueryPeerAsync(store, node)));
        return others.Zip(answers).ToDictionary();
    }

    private async Task<Answer> QueryPeerAsync(string store, NodeId node)
    {
        try
        {
            if (_peers.Find(store, node) is not { } peer)
            {
                return Answer.Silent;
            }

            var status = await peer.GetStatusAsync(new Envelope(identity.ClusterId, identity.Self));
            return status.HasJoined || status.IsDiskDamaged ? Answer.HasStore : Answer.HasNone;
        }
        catch (Exception exception) when (exception is TimeoutException or DoozerUnavailableException or SiloUnavailableException)
        {
            return Answer.Silent;
        }
        catch (Exception exception)
        {
            // The silo does not host this store, or hosts no store at all.
            StoreLogMessages.HasNoStore(logger, store, node, exception.Message);
            return Answer.NotListed;
        }
    }
}
