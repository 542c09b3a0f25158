using System.Collections.Concurrent;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Server;

/// <summary>
/// Gathers the facts for <see cref="ReplacementRules"/> once. It asks the register ports, because that needs no journal or silo.
/// </summary>
internal sealed class ReplacementSurvey : IDisposable
{
    /// <summary>The pause between two surveys.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>How long a peer may take to answer.</summary>
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);

    private const int MaxUnlistedPeers = 256;

    private readonly RegisterClient _client;
    private readonly ConcurrentQueue<ReplacementPeer> _answers = [];
    private readonly ConcurrentQueue<string> _errors = [];

    private ReplacementSurvey(NodeSettings node) =>
        _client = new(CallTimeout, CallTimeout, TimeProvider.System, node.OrleansIdentity);

    /// <summary>Decides what the damaged node does now. The reason for a wait includes the errors of the calls.</summary>
    public static async Task<ReplacementDecision> DecideAsync(
        NodePlan plan, NodeSettings node, IdentityFile? identity, CancellationToken cancellationToken)
    {
        var directory = node.DataDirectory!;
        var self = new DamagedNode(identity?.Node ?? default, identity?.ClusterId, node.Stores)
        {
            ClusterName = plan.ClusterName,
            ListsOthers = plan.Peers.Count > 0,
            HasDoubtfulSettings = plan.Doubts.Count > 0,
            IsClusterOver = FenceMarkers.NamesCluster(directory),
            HasDamagedCopy = DamagedCopy.Exists(directory),
            SpareBytes = (DiskSpace.FreeBytes(directory) ?? long.MaxValue) - new DiskReserve(directory).ReserveBytes,
        };
        using var survey = new ReplacementSurvey(node);
        if (ReplacementRules.FindObstacle(self) is null)
        {
            await survey.AskAllAsync(plan.Peers, cancellationToken);
        }

        var decision = ReplacementRules.Decide(self, [.. survey._answers]);
        if (decision.Step != ReplacementStep.Wait || survey._errors.IsEmpty)
        {
            return decision;
        }

        var errors = string.Join("; ", survey._errors.Distinct().Order(StringComparer.Ordinal));
        return decision with { Reason = $"{decision.Reason} ({errors})" };
    }

    public void Dispose() => _client.Dispose();

    private async Task AskAllAsync(IReadOnlyList<string> listed, CancellationToken cancellationToken)
    {
        var known = await Task.WhenAll(listed.Select(address => AskAsync(address, isListed: true, cancellationToken)));
        var unlisted = known.SelectMany(addresses => addresses).Except(listed).Take(MaxUnlistedPeers);
        await Task.WhenAll(unlisted.Select(address => AskAsync(address, isListed: false, cancellationToken)));
    }

    /// <summary>Records a node's answers, and returns the addresses of the voters and acceptors that it knows.</summary>
    private async Task<IEnumerable<string>> AskAsync(string address, bool isListed, CancellationToken cancellationToken)
    {
        if (await CallAsync(new HelloRequest()) is not WelcomeReply { ClusterId.Length: > 0 } welcome)
        {
            return [];
        }

        var read = await CallAsync(new ReadRequest()) as ReadReply;
        var voting = await CallAsync(new VotingRequest()) as VotingReply;
        _answers.Enqueue(new(welcome.Node, welcome.ClusterId, welcome.ClusterName, isListed)
        {
            Report = voting?.Report,
            Acceptors = read?.State.Voters().Voters,
        });
        return welcome.KnownAcceptors.Select(acceptor => acceptor.Address).Concat(voting?.Addresses ?? []);

        async Task<RegisterReply?> CallAsync(RegisterRequest request)
        {
            var (reply, error) = await TryCallAsync(address, request, cancellationToken);

            // A failed read shows that the register has no majority, which the decision states itself.
            if (error is not null && isListed && request is not ReadRequest)
            {
                _errors.Enqueue(error);
            }

            return reply;
        }
    }

    private async Task<(RegisterReply? Reply, string? Error)> TryCallAsync(
        string address, RegisterRequest request, CancellationToken cancellationToken)
    {
        try
        {
            var reply = await _client.CallAsync(address, "", request, cancellationToken);
            var problem = reply switch
            {
                RejectedReply when request is VotingRequest => "it does not report its stores, and may need an upgrade",
                RejectedReply rejected => rejected.Reason,
                _ => PeerRules.Validate(reply),
            };
            return problem is null ? (reply, null) : (null, $"{address}: {problem}");
        }
        catch (IOException error)
        {
            return (null, error.Message);
        }
    }
}
