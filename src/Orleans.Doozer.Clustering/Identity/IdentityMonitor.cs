using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Gathers the facts that <see cref="IdentityRules"/> needs and reports its decisions: at startup, periodically, after a pause,
/// and when a message reveals another cluster. It decides nothing itself.
/// </summary>
internal sealed class IdentityMonitor(
    RegisterNodeOptions options, KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, ClusterFinder finder,
    ReplicatedValue register, TimeProvider time, ILogger logger)
{
    /// <summary>The time between two checks. A node that bootstraps without a node list waits for twice as long.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private const int MaxProbers = 64;
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(30);

    private readonly TaskCompletionSource<RegisterConfigurationException> _stopped =
        new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<NodeId, long> _probedAt = new();
    private readonly ConcurrentDictionary<string, long> _visibleSince = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, long> _contestedSince = new(StringComparer.Ordinal);
    private volatile bool _isStarting = true;
    private volatile string? _waitReason;

    /// <summary>Gets or sets the node that hosts this register.</summary>
    public RegisterHost Host { get; set; } = new();

    /// <summary>Gets a task that completes with the reason when this node must stop.</summary>
    public Task<RegisterConfigurationException> Stopped => _stopped.Task;

    /// <summary>Gets what the startup check waits for, or null.</summary>
    public string? WaitReason => _waitReason;

    /// <summary>Gets whether this node answers reads of the register.</summary>
    public bool ReportsQuorum => !_isStarting || IdentityRules.ReportsQuorum(OwnFacts(null));

    private string ClusterId => acceptor.Votes.ClusterId;

    // An application that handles claims itself keeps that decision.
    private Func<TimeSpan?>? ClusterAge => options.Displaces is null ? Host.ClusterAge : null;

    private TimeSpan GracePeriod => IdentityRules.GracePeriod(options.OperationTimeout);

    /// <summary>Queries a node that has answered a hello for its cluster's quorum and members.</summary>
    public static async Task<PeerFacts> InspectAsync(
        RegisterClient client, string address, WelcomeReply welcome, CancellationToken cancellationToken)
    {
        try
        {
            var reply = await client.CallAsync(address, "", new ReadRequest(), cancellationToken);
            return RegisterFacts.Peer(address, welcome, PeerRules.Validate(reply) is null ? (reply as ReadReply)?.State : null);
        }
        catch (IOException)
        {
            // A node without a quorum does not answer in time.
            return RegisterFacts.Peer(address, welcome, null);
        }
    }

    /// <summary>Checks a node that restarts with data, until it may continue. Unreachable peers do not delay it.</summary>
    /// <exception cref="RegisterConfigurationException">The node must not start.</exception>
    public async Task CheckStartAsync(CancellationToken cancellationToken)
    {
        // The stored acceptors may predate a move, and a successor cluster introduces itself in its answer.
        await finder.FindAcceptorsAsync(new PeerErrors(), cancellationToken);
        for (long? loggedAt = null; ; await Task.Delay(Interval, time, cancellationToken))
        {
            var (self, decision) = await DecideAsync(probesMembers: true, cancellationToken);
            if (Stopped.IsCompleted || decision.Outcome > IdentityOutcome.Wait)
            {
                var conflict = Stopped.IsCompleted ? await Stopped : ToException(decision, self);
                await Host.RecordConflict(conflict);
                throw conflict;
            }

            _waitReason = decision.Outcome == IdentityOutcome.Wait ? Describe(decision) : null;
            if (_waitReason is not { } waits)
            {
                return;
            }

            if (loggedAt is not { } last || time.GetElapsedTime(last) >= LogInterval)
            {
                loggedAt = time.GetTimestamp();
                logger.WaitingToStart(waits);
            }
        }
    }

    /// <summary>Records that the node has joined, bootstrapped, or passed its startup check.</summary>
    public void MarkStarted() => _isStarting = false;

    /// <summary>Applies the identity rules periodically, until one stops this node or the token is canceled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (!Stopped.IsCompleted && await timer.WaitForNextTickAsync(cancellationToken))
        {
            await CheckAsync(probesMembers: false, cancellationToken);
        }
    }

    /// <summary>Applies the identity rules after a long pause, during which the cluster may have been replaced.</summary>
    /// <returns>Whether the node may continue. It may if no peer objects in time.</returns>
    public async Task<bool> CheckAfterPauseAsync()
    {
        using var timeout = new CancellationTokenSource(options.CallTimeout * 3, time);
        await Task.WhenAll(finder.ProbeMembersAsync(timeout.Token), CheckAsync(probesMembers: true, timeout.Token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !Stopped.IsCompleted;
    }

    /// <summary>Checks a running node once.</summary>
    /// <param name="probesMembers">Whether to also probe addresses where a member of this cluster is connected.</param>
    /// <param name="cancellationToken">Cancels the check.</param>
    public async Task CheckAsync(bool probesMembers, CancellationToken cancellationToken)
    {
        var (self, decision) = await DecideAsync(probesMembers, cancellationToken);
        Report(decision, self);
    }

    /// <summary>Finds the address at which the register lists this node, if another process answers there as this node.</summary>
    public async Task<string?> FindDuplicateAsync(CancellationToken cancellationToken)
    {
        var (self, address) = peers.Self;
        var listed = peers.Acceptors.FirstOrDefault(peer => peer.Node == self).Address;
        return listed is not null && listed != address && await finder.ProbeAsync(listed, cancellationToken) is { } welcome
            && IdentityRules.IsDuplicate(self, finder.Instance, welcome.Node, welcome.Instance) ? listed : null;
    }

    /// <summary>Records that a node sent a hello that did not name this cluster.</summary>
    public void OnProbed(NodeId node)
    {
        if (_probedAt.Count >= MaxProbers)
        {
            // Probes repeat, so the current ones are recorded again within one interval.
            _probedAt.Clear();
        }

        _probedAt[node] = time.GetTimestamp();
    }

    /// <summary>Handles a request from another cluster that is addressed to a particular node.</summary>
    public void OnClaimed(string claimant, bool isExplicit)
    {
        var decision = IdentityRules.WhenClaimed(OwnFacts(null), ClusterIncarnation.Parse(claimant), isExplicit);
        if (decision.Outcome == IdentityOutcome.Fence)
        {
            options.Displaces?.Invoke(claimant);

            // With the public callback alone, the host knows the cluster's age and makes the final decision.
            if (ClusterAge is not null)
            {
                _stopped.TrySetResult(new(IdentityMessages.Describe(decision, ClusterId, claimant, "")) { Decision = decision });
            }
        }
    }

    /// <summary>
    /// Handles an answer from another cluster. The id alone proves a recovery, so that needs no further round trip.
    /// </summary>
    public void OnForeignAnswer(string address, WelcomeReply welcome)
    {
        var self = OwnFacts(null);
        var decision = IdentityRules.Decide(self, [RegisterFacts.Peer(address, welcome, null)]);
        if (decision.Reason == IdentityReason.Recovered)
        {
            Report(decision, self);
        }
    }

    private async Task<(NodeFacts Self, IdentityDecision Decision)> DecideAsync(
        bool probesMembers, CancellationToken cancellationToken)
    {
        // Addresses known only from a hello are left out, because any process may reuse the address of a retired node.
        var remembered = options.HasDynamicPorts ? [] : peers.Acceptors.Select(peer => peer.Address);
        var addresses = options.Attach.Concat(remembered)
            .Where(address => address != peers.Self.Address).Distinct(StringComparer.Ordinal).ToList();
        var duplicate = FindDuplicateAsync(cancellationToken);
        var answers = await ProbeAsync(
            addresses.Where(address => probesMembers || !client.HasMemberAt(address, ClusterId)), cancellationToken);
        var foreign = answers.Select(answer => answer.Welcome.ClusterId).Where(id => id != ClusterId).ToList();
        if (foreign.Count > 0 && !probesMembers)
        {
            // A conflict is decided by all running nodes of both clusters.
            await duplicate;
            return await DecideAsync(probesMembers: true, cancellationToken);
        }

        foreach (var gone in _visibleSince.Keys.Except(foreign))
        {
            _visibleSince.TryRemove(gone, out _);
        }

        var read = foreign.Count > 0 ? ReadOwnAsync(cancellationToken) : Task.FromResult<RegisterState?>(null);
        var facts = await Task.WhenAll(answers.Select(answer => GatherAsync(answer.Address, answer.Welcome, cancellationToken)));
        var self = OwnFacts(await read) with { DuplicateAt = await duplicate };
        if (options.Displaces is not null || ClusterAge is not null)
        {
            await Task.WhenAll(IdentityRules.Claims(self, facts).Select(peer => finder.ClaimAsync(peer, cancellationToken)));
        }

        return (self, IdentityRules.Decide(self, MarkStalemates(self, facts)));
    }

    private List<PeerFacts> MarkStalemates(NodeFacts self, PeerFacts[] facts)
    {
        var contested = facts.Where(peer => IdentityRules.IsContested(self, peer))
            .Select(peer => peer.Cluster.Id.Text).ToHashSet(StringComparer.Ordinal);
        foreach (var settled in _contestedSince.Keys.Except(contested))
        {
            _contestedSince.TryRemove(settled, out _);
        }

        bool IsStalemate(string id) => contested.Contains(id)
            && IdentityRules.IsStalemate(time.GetElapsedTime(_contestedSince.GetOrAdd(id, time.GetTimestamp())), GracePeriod);
        return [.. facts.Select(peer => peer with { IsStalemate = IsStalemate(peer.Cluster.Id.Text) })];
    }

    private async Task<List<(string Address, WelcomeReply Welcome)>> ProbeAsync(
        IEnumerable<string> addresses, CancellationToken cancellationToken)
    {
        var answers = await Task.WhenAll(
            addresses.Select(async address => (address, Welcome: await finder.ProbeAsync(address, cancellationToken))));
        return [.. answers.Where(answer => answer.Welcome is { } welcome && welcome.Instance != finder.Instance)
            .Select(answer => (answer.address, answer.Welcome!))];
    }

    private async Task<PeerFacts> GatherAsync(string address, WelcomeReply welcome, CancellationToken cancellationToken) =>
        welcome.ClusterId == ClusterId ? RegisterFacts.Peer(address, welcome, null)
        : await InspectAsync(client, address, welcome, cancellationToken) with
        {
            ProbesThisNode = _probedAt.TryGetValue(welcome.Node, out var probed) && time.GetElapsedTime(probed) < GracePeriod,
            IsOverdue = time.GetElapsedTime(_visibleSince.GetOrAdd(welcome.ClusterId, time.GetTimestamp())) >= GracePeriod,
        };

    private async Task<RegisterState?> ReadOwnAsync(CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(options.CallTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        try
        {
            return (await register.ReadAsync(linked.Token)).State;
        }
        catch (Exception exception) when (exception is RegisterUnavailableException or OperationCanceledException
            && !cancellationToken.IsCancellationRequested)
        {
            // A failed read is the result: this node has no quorum.
            return null;
        }
    }

    private NodeFacts OwnFacts(RegisterState? read)
    {
        var votes = acceptor.Votes;
        var welcome = new WelcomeReply(votes.ClusterId, "", peers.Self.Node, votes.KnownVersion, votes.KnownAcceptors, 0);
        var cluster = RegisterFacts.Cluster(welcome, read ?? votes.Accepted, read is not null);
        return new(cluster, peers.Self.Address, [.. options.Attach])
        {
            IsStarting = _isStarting,
            UsesDiscovery = options.Discover is not null,
            Age = ClusterAge is { } age ? age() : TimeSpan.Zero,
        };
    }

    private void Report(IdentityDecision decision, NodeFacts self)
    {
        if (decision.Outcome > IdentityOutcome.Wait)
        {
            _stopped.TrySetResult(ToException(decision, self));
        }

        if (decision.Outcome == IdentityOutcome.Fence)
        {
            options.Replaced?.Invoke();
        }
    }

    private RegisterConfigurationException ToException(IdentityDecision decision, NodeFacts self) =>
        new(decision.Reason == IdentityReason.Duplicate
            ? IdentityMessages.DescribeDuplicate(peers.Self.Node.Value, self.DuplicateAt!) : Describe(decision))
        { Decision = decision };

    private string Describe(IdentityDecision decision) =>
        IdentityMessages.Describe(decision, ClusterId, decision.Peer!.Cluster.Id.Text, options.NameOf(decision.Peer.Address));
}
