using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Asks the other active silos about one store, and measures their silence across repeated questions.</summary>
internal sealed class StoreSurveyor(
    string store, NodeIdentity identity, GrainPeers peers, NodeLocator locator, TimeProvider time, ILogger logger)
{
    private long _silentSince = time.GetTimestamp();
    private DateTime _lastHeartbeat = DateTime.MinValue;
    private StoreRow? _surveyed;

    public async Task<StoreSurvey> SurveyAsync(
        MembershipTableData rows, bool inheritsFromDefault, CancellationToken cancellationToken)
    {
        var row = StoreRows.Find(rows, store);
        if (row != _surveyed)
        {
            // Another silo has just created the store, and gets the whole timeout to become active.
            _surveyed = row;
            _silentSince = time.GetTimestamp();
        }

        if (row is { IsInMemory: true })
        {
            await RefreshPeersAsync(rows, cancellationToken);
        }

        var others = locator.ActiveNodes().Where(node => node != identity.Self).ToList();
        var defaults = QueryAllAsync(DoozerOptions.DefaultStore, inheritsFromDefault ? others : []);
        var replies = await QueryAllAsync(store, others);
        var members = MemberFacts.Merge((await defaults).Select(reply => InheritedFacts.From(reply.Status)));
        var silent = replies.Where(reply => reply.Answer == StoreAnswer.Silent).Select(reply => reply.Node).ToList();
        var heartbeat = LastHeartbeat(rows, silent);
        if (heartbeat > _lastHeartbeat)
        {
            _lastHeartbeat = heartbeat;
            _silentSince = time.GetTimestamp();
        }

        var isAlive = row is { IsInMemory: true } && !HasDied(rows, row.BootstrapNode);
        var survey = StoreSurvey.Of([.. replies.Select(reply => reply.Answer)], isAlive, time.GetElapsedTime(_silentSince));
        return survey with { Members = members };
    }

    // A silo that still writes heartbeats may be unreachable only from this one, and may have the store on its disk.
    private static DateTime LastHeartbeat(MembershipTableData rows, List<NodeId> silent) => rows.Members.Select(row => row.Item1)
        .Where(row => silent.Exists(node => node.Value == row.SiloName)).Select(row => row.IAmAliveTime).DefaultIfEmpty().Max();

    // Only the Dead status counts. A starting silo does not respond until it is active, and is briefly missing from the table.
    private static bool HasDied(MembershipTableData rows, NodeId node) =>
        rows.Members.Any(row => row.Item1.SiloName == node.Value && row.Item1.Status == SiloStatus.Dead);

    // This silo is not in the table yet, so it gets no gossip. It would miss a silo that became active after its own start, and
    // replace that silo's store.
    private async Task RefreshPeersAsync(MembershipTableData rows, CancellationToken cancellationToken)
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

    private Task<Reply[]> QueryAllAsync(string name, List<NodeId> nodes) =>
        Task.WhenAll(nodes.Select(node => QueryAsync(name, node)));

    private async Task<Reply> QueryAsync(string name, NodeId node)
    {
        try
        {
            if (peers.Find(name, node) is not { } peer)
            {
                return new(node, StoreAnswer.Silent);
            }

            // The envelope names no silo, because a rejection would look like silence, and hide an existing store.
            var status = await peer.GetStatusAsync(new Envelope(identity.ClusterId, identity.Self));
            return new(node, status.HasJoined || status.IsDiskDamaged ? StoreAnswer.HasStore : StoreAnswer.HasNone, status);
        }
        catch (Exception exception) when (exception is TimeoutException or DoozerUnavailableException or SiloUnavailableException)
        {
            return new(node, StoreAnswer.Silent);
        }
        catch (Exception exception)
        {
            // The silo does not host this store, or hosts no store at all.
            StoreLogMessages.HasNoStore(logger, name, node, exception.Message);
            return new(node, StoreAnswer.NotListed);
        }
    }

    private sealed record Reply(NodeId Node, StoreAnswer Answer, NodeStatus? Status = null);
}
