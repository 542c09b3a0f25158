using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Runs one node of the membership register: its listener, acceptor and proposer. It does not depend on Orleans, and outlives
/// restarts of the silo.
/// </summary>
public sealed class RegisterNode : ISiloList, IAsyncDisposable
{
    private readonly RegisterNodeOptions _options;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly RegisterClient _client;
    private readonly KnownPeers _peers;
    private readonly DurableAcceptor _acceptor;
    private readonly Heartbeats _heartbeats;
    private readonly ClusterFinder _finder;
    private readonly AcceptorCalls _calls;
    private readonly ReplicatedValue _value;
    private readonly IdentityMonitor _monitor;
    private readonly RequestValidator _validator;
    private readonly TimeProvider _time;
    private RegisterListener? _listener;
    private volatile bool _isLeaving;

    /// <summary>Creates a node without starting it.</summary>
    public RegisterNode(RegisterNodeOptions options, ILogger<RegisterNode>? logger = null, TimeProvider? time = null)
    {
        _options = options;
        _logger = logger ?? NullLogger<RegisterNode>.Instance;
        _time = time ??= TimeProvider.System;
        _client = new(options.ConnectTimeout, options.CallTimeout, time, options.Identity) { Remedy = options.CredentialsRemedy };
        _peers = new KnownPeers(options.Self, time);
        _acceptor = new DurableAcceptor(options.Self, options.Storage, _logger);
        _calls = new AcceptorCalls(_peers, _acceptor, _client, options.CallTimeout, time, _stopping.Token);
        _heartbeats = new Heartbeats(_peers, _acceptor, _calls, time);
        _finder = new ClusterFinder(options, _peers, _acceptor, _client, time, _logger);
        _validator = new RequestValidator(_peers, _acceptor, _client, _logger, time, _stopping.Token);
        _value = new ReplicatedValue(_peers, _acceptor, _calls, _finder, options.OperationTimeout, time, _stopping.Token);
        _monitor = new IdentityMonitor(options, _peers, _acceptor, _client, _finder, _value, time, _logger);
        _client.ForeignAnswer += _monitor.OnForeignAnswer;
    }

    /// <summary>Gets the id of this node.</summary>
    public NodeId Self => _options.Self;

    /// <summary>Gets the credentials that authenticate members, or null without authentication.</summary>
    public ClusterIdentity? Identity => _options.Identity;

    /// <summary>Gets the address at which peers reach this node. It is empty before the start.</summary>
    public string Address => _peers.Self.Address;

    /// <inheritdoc cref="AcceptorCalls.ReachesMajority"/>
    internal bool ReachesMajority => _calls.ReachesMajority;

    /// <summary>Gets the cluster id. It is empty until the node has joined a cluster.</summary>
    public string ClusterId => _acceptor.Votes.ClusterId;

    /// <summary>Gets the cluster's name.</summary>
    public string ClusterName => _options.ClusterName;

    int ISiloList.Count => _options.Attach.Append(Address).Distinct(StringComparer.Ordinal).Count();

    string ISiloList.Setting => _options.ListSetting;

    bool ISiloList.IsStandalone => _options.IsStandalone;

    /// <summary>Gets or sets the <c>ClusterId</c> that the silo requires of Orleans clients, or null before it exists.</summary>
    internal string? OrleansClusterId { get; set; }

    /// <summary>Gets the register's acceptors as this node knows them.</summary>
    public IReadOnlyList<RegisterPeer> Acceptors => _peers.Acceptors;

    internal RegisterNodeOptions Options => _options;

    internal IdentityMonitor Monitor => _monitor;

    /// <summary>Gets a task that completes with the reason when an identity rule stops this node.</summary>
    internal Task<RegisterConfigurationException> Stopped => _monitor.Stopped;

    /// <summary>
    /// Gets the newest value of the register that this node has read or stored. It is available before the start.
    /// </summary>
    internal RegisterState? LastKnownState => _value.LastDecided ?? DurableAcceptor.Repair(_options.Storage.Load())?.Accepted;

    /// <summary>
    /// Loads the votes, opens the listener and, on a node that joins, waits until the node it attaches to names the cluster.
    /// Does not wait for a majority.
    /// </summary>
    /// <exception cref="RegisterConfigurationException">The stored votes, the options and the cluster are
    /// inconsistent.</exception>
    public Task StartAsync(CancellationToken cancellationToken = default) => StartAsync(_options.ClusterId, cancellationToken);

    /// <summary>Starts the node with the cluster ID of its journal, in place of the option.</summary>
    internal async Task StartAsync(string? clusterId, CancellationToken cancellationToken)
    {
        if (_options.Mistakes().FirstOrDefault() is { } error)
        {
            throw new RegisterConfigurationException(error);
        }

        _acceptor.Load();
        RequireOwnVotes(_acceptor.Votes, clusterId);
        LearnFromVotes();
        var source = IdentityRules.ChooseSource(
            !string.IsNullOrEmpty(clusterId), _options.Attach.Count > 0, _options.Discover is not null);
        var bootstraps = ClusterId.Length == 0 && source == ClusterSource.Self;
        if (bootstraps && string.IsNullOrEmpty(clusterId))
        {
            throw new RegisterConfigurationException(
                "This node has no data and no Attach address, so it would bootstrap a cluster: give it a new ClusterId, "
                + "or an address to attach to.");
        }

        try
        {
            Listen();
            await EnterAsync(clusterId, bootstraps, cancellationToken);
        }
        catch
        {
            // A failed start must release the listen address for the next attempt.
            await DisposeAsync();
            throw;
        }
    }

    /// <summary>Performs a linearizable read of the register.</summary>
    /// <exception cref="RegisterUnavailableException">No majority answered in time.</exception>
    public async Task<RegisterState> ReadAsync(CancellationToken cancellationToken = default) =>
        (await _value.ReadAsync(cancellationToken)).State;

    /// <summary>
    /// Changes the register. <paramref name="change"/> computes the next value from the decided one, or returns null to change
    /// nothing. It must be pure, because it runs again after a concurrent change.
    /// </summary>
    /// <returns>The decided value, and whether it includes the change.</returns>
    /// <exception cref="RegisterUnavailableException">No majority answered in time; the change may have happened.</exception>
    public async Task<(RegisterState State, bool Changed)> UpdateAsync(
        Func<RegisterState, RegisterState?> change, CancellationToken cancellationToken = default)
    {
        var done = await _value.UpdateAsync(change, cancellationToken);
        return (done.State, done.Changed);
    }

    /// <summary>
    /// Adds an acceptor, or corrects its address. The node must answer at <paramref name="address"/> as a member of this cluster.
    /// </summary>
    /// <exception cref="RegisterUnavailableException">The node, or a majority, did not answer.</exception>
    public async Task AddAcceptorAsync(NodeId node, string address, CancellationToken cancellationToken = default)
    {
        var peer = new RegisterPeer(node, address);
        if (!Acceptors.Contains(peer) || !(await ReadAsync(cancellationToken)).Acceptors.Contains(peer))
        {
            // An unreachable acceptor still counts toward the quorum size, so a wrong address could make the register
            // unavailable.
            await _finder.RequireAnswerAsync(peer, cancellationToken);
            await UpdateAsync(state => AcceptorChanges.Add(state, peer), cancellationToken);
        }
    }

    /// <summary>Removes an acceptor. Does nothing if the node is not an acceptor.</summary>
    /// <exception cref="InvalidOperationException">The node is the last acceptor.</exception>
    /// <exception cref="RegisterUnavailableException">No majority answered in time.</exception>
    public async Task RemoveAcceptorAsync(NodeId node, CancellationToken cancellationToken = default)
    {
        var (state, _) = await UpdateAsync(state => AcceptorChanges.Drop(state, node), cancellationToken);
        if (state.Acceptors.Any(peer => peer.Node == node))
        {
            throw new InvalidOperationException(
                $"{node} is the register's last acceptor; without it the membership table would be lost.");
        }
    }

    /// <summary>
    /// Changes the acceptor set one member at a time, additions first, or from one acceptor to three in one step. After a
    /// failure, call it again to continue. Does nothing if the set is already in force.
    /// </summary>
    /// <exception cref="RegisterUnavailableException">A new acceptor, or a majority, did not answer.</exception>
    public async Task SetAcceptorsAsync(
        IReadOnlyList<(NodeId Node, string Address)> acceptors, CancellationToken cancellationToken = default)
    {
        if (acceptors.Count == 0)
        {
            throw new InvalidOperationException("The register needs at least one acceptor.");
        }

        var state = await ReadAsync(cancellationToken);
        if (state.Acceptors is [var only]
            && acceptors.Where(peer => peer.Node != only.Node).Take(2).ToList() is { Count: 2 } two
            && acceptors.Count > 2)
        {
            var joining = two.ConvertAll(peer => new RegisterPeer(peer.Node, peer.Address));
            await Task.WhenAll(joining.Select(peer => _finder.RequireAnswerAsync(peer, cancellationToken)));
            (state, _) = await UpdateAsync(
                now => now.Acceptors.Length == 1 ? AcceptorChanges.Join(now, joining, wanted: 3) : null, cancellationToken);
        }

        var missing = acceptors.Where(peer => !state.Acceptors.Contains(new RegisterPeer(peer.Node, peer.Address)));
        foreach (var (node, address) in missing)
        {
            await AddAcceptorAsync(node, address, cancellationToken);
        }

        foreach (var peer in state.Acceptors.Where(peer => acceptors.All(wanted => wanted.Node != peer.Node)))
        {
            await RemoveAcceptorAsync(peer.Node, cancellationToken);
        }
    }

    /// <summary>Records a silo's heartbeat.</summary>
    /// <exception cref="RegisterUnavailableException">No majority answered in time.</exception>
    public async Task NoteAliveAsync(string silo, long ticks, CancellationToken cancellationToken = default)
    {
        if (!await _heartbeats.ExchangeAsync([new SiloTime(silo, ticks)], [], cancellationToken))
        {
            throw new RegisterUnavailableException(
                $"No majority of the register's {Acceptors.Count} acceptors accepted the heartbeat of silo {silo}.");
        }
    }

    /// <summary>Reads each silo's latest heartbeat. Without a majority, returns those of the acceptors that answered.</summary>
    public async Task<IReadOnlyDictionary<string, long>> ReadAliveAsync(CancellationToken cancellationToken = default)
    {
        var alive = new Dictionary<string, long>(StringComparer.Ordinal);
        await _heartbeats.ExchangeAsync([], alive, cancellationToken);
        return alive;
    }

    /// <summary>Reads each silo's latest heartbeat from a majority. Returns null if no majority answers.</summary>
    internal async Task<IReadOnlyDictionary<string, long>?> TryReadAliveAsync(CancellationToken cancellationToken)
    {
        var alive = new Dictionary<string, long>(StringComparer.Ordinal);
        return await _heartbeats.ExchangeAsync([], alive, cancellationToken) ? alive : null;
    }

    /// <summary>
    /// Probes the configured addresses, the acceptors and the senders of hellos. Returns the members of this cluster that answer,
    /// by address.
    /// </summary>
    internal Task<IReadOnlyDictionary<string, NodeId>> ProbeMembersAsync(CancellationToken cancellationToken) =>
        _finder.ProbeMembersAsync(cancellationToken);

    /// <summary>Learns the current acceptors from the members at the given addresses.</summary>
    internal Task FindAcceptorsAsync(IEnumerable<string> addresses, CancellationToken cancellationToken) =>
        _finder.AskForAcceptorsAsync(addresses, new PeerErrors(), cancellationToken);

    /// <summary>Applies the identity rules once, at the addresses where no member of this cluster is connected.</summary>
    internal Task CheckIdentityAsync(CancellationToken cancellationToken) =>
        _monitor.CheckAsync(probesMembers: false, cancellationToken);

    /// <summary>Applies the identity rules periodically, until one stops this node or the token is canceled.</summary>
    internal async Task MonitorIdentityAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(IdentityMonitor.Interval, _time);
        while (!Stopped.IsCompleted && await timer.WaitForNextTickAsync(cancellationToken))
        {
            await CheckIdentityAsync(cancellationToken);
        }
    }

    /// <summary>Applies the identity rules after a long pause, during which the cluster may have been replaced.</summary>
    /// <returns>Whether the node may continue. It may if no peer objects in time.</returns>
    internal async Task<bool> CheckAfterPauseAsync()
    {
        using var timeout = new CancellationTokenSource(_options.CallTimeout * 3, _time);
        await Task.WhenAll(ProbeMembersAsync(timeout.Token), _monitor.CheckAsync(probesMembers: true, timeout.Token))
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !Stopped.IsCompleted;
    }

    /// <summary>Gets what this node waits for before it has a cluster or may start in it, or null.</summary>
    internal string? WaitReason => ClusterId.Length == 0 ? _finder.WaitReason : _monitor.WaitReason;

    /// <summary>Returns whether a member of this cluster answered the last call to an address.</summary>
    internal bool HasMemberAt(string address) => _client.HasMemberAt(address, ClusterId);

    /// <summary>Returns whether an acceptor failed to answer its last call. This needs no majority.</summary>
    internal bool IsUnresponsive(NodeId node) =>
        node != Self && Acceptors.Any(peer => peer.Node == node && !_client.HasMemberAt(_peers.AddressOf(peer), ClusterId));

    /// <summary>
    /// Returns why the node with this display name rejects this node's credentials, or null if it is not known to.
    /// </summary>
    internal string? GetRejectionReason(string name) =>
        _client.Refusals.FirstOrDefault(refusal => _options.NameOf(refusal.Key) == name).Value;

    /// <summary>Returns the id of the foreign cluster whose node answers under this display name, or null.</summary>
    internal string? OtherClusterAt(string name) =>
        _client.ForeignClusters.FirstOrDefault(foreign => _options.NameOf(foreign.Key) == name).Value;

    /// <summary>Probes the acceptors directly, because the register cannot be read without a majority of them.</summary>
    internal async Task<AcceptorSurvey> SurveyAcceptorsAsync(CancellationToken cancellationToken)
    {
        var found = new Dictionary<string, NodeId>(await ProbeMembersAsync(cancellationToken), StringComparer.Ordinal)
        {
            [Address] = Self,
        };
        var all = Acceptors;
        var reachable = all.Where(peer => found.ContainsValue(peer.Node)).ToList();
        var replaced = all.Except(reachable)
            .Where(peer => found.TryGetValue(peer.Address, out var other) && all.All(known => known.Node != other)).ToList();

        // A node that has moved is listed at its current address, which the register cannot record without a majority.
        var located = reachable.Select(peer => peer with { Address = found.First(entry => entry.Value == peer.Node).Key });
        return new(Names(located), Names(replaced), Names(all.Except(reachable).Except(replaced)));

        List<string> Names(IEnumerable<RegisterPeer> peers) => [.. peers.Select(peer => _options.NameOf(peer.Address))];
    }

    /// <summary>
    /// Leaves the acceptor set permanently, and adds another node instead if there is one. Use it only for a node that keeps its
    /// votes in memory. A node that restarts with its votes remains an acceptor.
    /// </summary>
    /// <exception cref="RegisterUnavailableException">No majority answered in time.</exception>
    internal async Task LeaveAsync(CancellationToken cancellationToken)
    {
        _isLeaving = true;
        if (Acceptors.All(peer => peer.Node != Self))
        {
            return;
        }

        var others = (await ProbeMembersAsync(cancellationToken))
            .Where(other => Acceptors.All(peer => peer.Node != other.Value)).ToList();
        if (others.Count > 0)
        {
            var successor = new RegisterPeer(others[0].Value, others[0].Key);
            await UpdateAsync(state => AcceptorChanges.Add(state, successor), cancellationToken);
        }

        await UpdateAsync(state => AcceptorChanges.Drop(state, Self), cancellationToken);
    }

    /// <summary>
    /// Finds an acceptor address at which another process runs on a copy of this node's data, which would count its vote twice.
    /// Returns null if there is none.
    /// </summary>
    public Task<string?> FindDoubleAsync(CancellationToken cancellationToken = default) =>
        _monitor.FindDuplicateAsync(cancellationToken);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        if (_listener is not null)
        {
            await _listener.DisposeAsync();
        }

        _client.Dispose();

        // A save in progress must finish, so that the next process on this storage finds it complete. The wait is bounded,
        // because a save on a full disk may never finish.
        using var timeout = new CancellationTokenSource(_options.CallTimeout);
        await _acceptor.ChangeAsync(votes => votes, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void RequireOwnVotes(RegisterVotes stored, string? clusterId)
    {
        if (!IdentityRules.MayAdopt(Self.Value, stored.Node.Value))
        {
            throw new RegisterConfigurationException(
                $"The stored votes are those of node {stored.Node}, not of {Self}: one node's data was given to another.");
        }

        if (stored.ClusterId.Length > 0 && !IdentityRules.MayAdopt(clusterId, stored.ClusterId))
        {
            throw new RegisterConfigurationException(
                $"This node belongs to cluster {stored.ClusterId}; it cannot start in cluster {clusterId}.");
        }

        if (stored.ClusterId.Length > 0 && !IdentityRules.MayAdopt(ClusterName, stored.ClusterName))
        {
            throw new RegisterConfigurationException(
                $"This node belongs to the cluster named '{stored.ClusterName}'; it cannot start in '{ClusterName}'.");
        }
    }

    private void Listen()
    {
        _listener = new RegisterListener(_options.ListenEndpoint!, HandleAsync, _logger, _options.Identity);
        try
        {
            _listener.Start();
        }
        catch (SocketException exception)
        {
            throw new RegisterConfigurationException(
                $"The membership register cannot listen at {_options.ListenEndpoint}: {exception.Message}.");
        }

        _peers.Self = new RegisterPeer(Self, _options.AdvertisedAddress ?? _listener.LocalEndpoint.ToString());
    }

    private async Task EnterAsync(string? clusterId, bool bootstraps, CancellationToken cancellationToken)
    {
        if (ClusterId.Length > 0)
        {
            await _monitor.CheckStartAsync(cancellationToken);
            _logger.Restarted(ClusterId, ClusterName, Address, string.Join(", ", Acceptors.Select(peer => peer.Address)));
        }
        else if (bootstraps)
        {
            await BootstrapAsync(clusterId!, cancellationToken);
        }
        else
        {
            await JoinOrCreateAsync(clusterId, cancellationToken);
        }

        LearnFromVotes();
        _monitor.MarkStarted();
    }

    private async Task JoinOrCreateAsync(string? clusterId, CancellationToken cancellationToken)
    {
        var host = _monitor.Host;
        var mustJoin = host.MustJoin || _options.IsRouting || _options.CreateCluster is null;
        var creation = IdentityRules.MayCreateCluster(mustJoin, host.Doubts.Count > 0, host.HasCluster);
        if (await _finder.AttachAsync(clusterId, creation, cancellationToken))
        {
            return;
        }

        if (creation == ClusterCreation.Doubtful)
        {
            throw new OrleansConfigurationException(
                $"UseEmbeddedDoozer: this silo creates no cluster with a doubtful setting: {string.Join(' ', host.Doubts)}");
        }

        await BootstrapAsync(await _options.CreateCluster!(cancellationToken), cancellationToken);
    }

    private async Task BootstrapAsync(string clusterId, CancellationToken cancellationToken)
    {
        await _acceptor.ChangeAsync(_ => RegisterVotes.Bootstrap(_peers.Self, clusterId, ClusterName), cancellationToken);
        _logger.Bootstrapped(ClusterId, ClusterName, Address);
        if (_options.Attach.Count == 0)
        {
            _logger.BootstrappedAlone();
        }
    }

    private void LearnFromVotes() => _peers.Learn(_acceptor.Votes.KnownVersion, _acceptor.Votes.KnownAcceptors);

    private WelcomeReply CreateWelcome()
    {
        var acceptors = ClusterId.Length == 0 && _finder.Promise.Candidate is { } candidate ? [candidate] : _peers.Acceptors;
        return new WelcomeReply(ClusterId, ClusterName, Self, _peers.Version, acceptors, _finder.Instance);
    }

    private async Task<RegisterReply> HandleAsync(
        string clusterId, NodeId to, RegisterRequest request, CancellationToken cancellationToken)
    {
        if (ClusterId.Length > 0 && clusterId.Length > 0 && clusterId != ClusterId)
        {
            // Every request from a predecessor cluster gets a welcome, which informs the sender of the recovery.
            if (ClusterIncarnation.Succeeds(ClusterId, clusterId))
            {
                return CreateWelcome();
            }

            if (!to.IsNone && !_options.HasDynamicPorts)
            {
                _monitor.OnClaimed(clusterId, isExplicit: request is HelloRequest);
            }
        }

        // Addresses get reused. If this node answered a request meant for another node, its vote would be counted twice.
        if (!to.IsNone && to != Self)
        {
            if (ClusterId.Length == 0 && clusterId.Length > 0 && !_options.HasDynamicPorts)
            {
                _finder.OnClaimed(clusterId);
            }

            return new RejectedReply($"node {Self} is here now, not {to}");
        }

        if (_validator.Validate(clusterId, request) is { } reason)
        {
            return new RejectedReply(reason);
        }

        switch (request)
        {
            // Otherwise another leaving acceptor could choose this node as its replacement.
            case HelloRequest when _isLeaving:
                return new RejectedReply($"node {Self} is stopping");
            case HelloRequest { Node.Value: RegisterCallers.OrleansClient }:
                return CreateWelcome() with { ClusterName = OrleansClusterId ?? ClusterName };
            case HelloRequest hello:
                if (ClusterId.Length > 0 && clusterId == ClusterId)
                {
                    _peers.RecordAddress(hello.Node, hello.Address);
                }
                else if (ClusterId.Length == 0 && clusterId.Length > 0 && hello.Address.Length > 0)
                {
                    _finder.OnMemberSeen(hello.Address);
                }
                else if (ClusterId.Length == 0 && to == Self && hello.Address.Length > 0)
                {
                    _finder.OnPromiseRequested(new(hello.Node, hello.Address));
                }
                else if (ClusterId.Length > 0 && !hello.Node.IsNone)
                {
                    _monitor.OnProbed(hello.Node);
                }

                return CreateWelcome();

            // A client may omit the cluster id, and then reads from the cluster that answers at the address it was given.
            case HeartbeatRequest or ReadRequest when ClusterId.Length == 0 || (clusterId.Length > 0 && clusterId != ClusterId):
                var own = ClusterId.Length == 0 ? "none yet" : ClusterId;
                return new RejectedReply($"node {Self} belongs to cluster {own}, not to cluster {clusterId}");
            case HeartbeatRequest heartbeat:
                // A caller without a cluster id may read heartbeats but not record them.
                return _heartbeats.Record(clusterId.Length > 0 ? heartbeat.Alive : []);

            case VotingRequest when _monitor.Host.DescribeVoting is { } describe:
                return await describe(cancellationToken);
            case VotingRequest:
                return new RejectedReply($"node {Self} does not report its stores");
            case ReadRequest when !_monitor.ReportsQuorum:
                return new RejectedReply($"node {Self} is starting");
            case ReadRequest:
                return new ReadReply(await ReadAsync(cancellationToken));
            default:
                var reply = await _acceptor.VoteAsync(clusterId, request, cancellationToken);
                LearnFromVotes();
                return reply;
        }
    }
}
