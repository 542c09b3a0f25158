using System.ComponentModel;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Runs one node of the membership register: its listener, acceptor and proposer. It does not depend on Orleans, and outlives
/// restarts of the silo.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterNode : ISiloList, IAsyncDisposable
{
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stopping = new();
    private readonly RegisterClient _client;
    private readonly KnownPeers _peers;
    private readonly DurableAcceptor _acceptor;
    private readonly Heartbeats _heartbeats;
    private readonly AcceptorCalls _calls;
    private readonly ReplicatedValue _value;
    private readonly ClusterEntry _entry;
    private RegisterListener? _listener;

    /// <summary>Creates a node without starting it.</summary>
    public RegisterNode(RegisterNodeOptions options, ILogger<RegisterNode>? logger = null, TimeProvider? time = null)
    {
        Options = options;
        _logger = logger ?? NullLogger<RegisterNode>.Instance;
        time ??= TimeProvider.System;
        _client = new(options.ConnectTimeout, options.CallTimeout, time, options.Identity) { Remedy = options.CredentialsRemedy };
        _peers = new KnownPeers(options.Self, time);
        _acceptor = new DurableAcceptor(options.Self, options.Storage, _logger);
        _calls = new AcceptorCalls(_peers, _acceptor, _client, options.CallTimeout, time, _stopping.Token);
        _heartbeats = new Heartbeats(_peers, _acceptor, _calls, time);
        Finder = new ClusterFinder(options, _peers, _acceptor, _client, time, _logger);
        var validator = new RequestValidator(_peers, _acceptor, _client, _logger, time, _stopping.Token);
        _value = new(_peers, _acceptor, _calls, Finder.FindAcceptorsAsync, options.OperationTimeout, time, _stopping.Token);
        Monitor = new IdentityMonitor(options, _peers, _acceptor, _client, Finder, _value, time, _logger);
        _entry = new ClusterEntry(options, _peers, _acceptor, Finder, Monitor, _logger);
        AcceptorSet = new AcceptorSet(_peers, _value, Finder);
        Peers = new PeerStatus(options, _peers, _acceptor, _client, Finder);
        Handler = new RegisterHandler(options, _peers, _acceptor, _value, _heartbeats, validator, Finder, Monitor, AcceptorSet);
        _client.ForeignAnswer += Monitor.OnForeignAnswer;
    }

    /// <summary>Gets the id of this node.</summary>
    public NodeId Self => Options.Self;

    /// <summary>Gets the credentials that authenticate members, or null without authentication.</summary>
    public ClusterIdentity? Identity => Options.Identity;

    /// <summary>Gets the address at which peers reach this node. It is empty before the start.</summary>
    public string Address => _peers.Self.Address;

    /// <inheritdoc cref="AcceptorCalls.ReachesMajority"/>
    internal bool ReachesMajority => _calls.ReachesMajority;

    /// <summary>Gets the cluster id. It is empty until the node has joined a cluster.</summary>
    public string ClusterId => _acceptor.Votes.ClusterId;

    /// <summary>Gets the cluster's name.</summary>
    public string ClusterName => Options.ClusterName;

    int ISiloList.Count => Options.Attach.Append(Address).Distinct(StringComparer.Ordinal).Count();

    string ISiloList.Setting => Options.ListSetting;

    bool ISiloList.IsStandalone => Options.IsStandalone;

    /// <summary>Gets the register's acceptors as this node knows them.</summary>
    public IReadOnlyList<RegisterPeer> Acceptors => _peers.Acceptors;

    internal RegisterNodeOptions Options { get; }

    internal ClusterFinder Finder { get; }

    internal IdentityMonitor Monitor { get; }

    internal AcceptorSet AcceptorSet { get; }

    internal PeerStatus Peers { get; }

    internal RegisterHandler Handler { get; }

    /// <summary>
    /// Gets the newest value of the register that this node has read or stored. It is available before the start.
    /// </summary>
    internal RegisterState? LastKnownState => _value.LastDecided ?? DurableAcceptor.Repair(Options.Storage.Load())?.Accepted;

    /// <summary>
    /// Loads the votes, opens the listener and, on a node that joins, waits until the node it attaches to names the cluster.
    /// Does not wait for a majority.
    /// </summary>
    /// <exception cref="RegisterConfigurationException">The stored votes, the options and the cluster are
    /// inconsistent.</exception>
    public Task StartAsync(CancellationToken cancellationToken = default) => StartAsync(Options.ClusterId, cancellationToken);

    /// <summary>Starts the node with the cluster ID of its journal, in place of the option.</summary>
    internal async Task StartAsync(string? clusterId, CancellationToken cancellationToken)
    {
        _entry.Load(clusterId);
        try
        {
            Listen();
            await _entry.EnterAsync(clusterId, cancellationToken);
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
    public Task AddAcceptorAsync(NodeId node, string address, CancellationToken cancellationToken = default) =>
        AcceptorSet.AddAsync(node, address, cancellationToken);

    /// <summary>Removes an acceptor. Does nothing if the node is not an acceptor.</summary>
    /// <exception cref="InvalidOperationException">The node is the last acceptor.</exception>
    /// <exception cref="RegisterUnavailableException">No majority answered in time.</exception>
    public Task RemoveAcceptorAsync(NodeId node, CancellationToken cancellationToken = default) =>
        AcceptorSet.RemoveAsync(node, cancellationToken);

    /// <summary>
    /// Changes the acceptor set one member at a time, additions first, or from one acceptor to three in one step. After a
    /// failure, call it again to continue. Does nothing if the set is already in force.
    /// </summary>
    /// <exception cref="RegisterUnavailableException">A new acceptor, or a majority, did not answer.</exception>
    public Task SetAcceptorsAsync(
        IReadOnlyList<(NodeId Node, string Address)> acceptors, CancellationToken cancellationToken = default) =>
        AcceptorSet.SetAsync(acceptors, cancellationToken);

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

    /// <summary>Gets what this node waits for before it has a cluster or may start in it, or null.</summary>
    internal string? WaitReason => ClusterId.Length == 0 ? Finder.WaitReason : Monitor.WaitReason;

    /// <summary>
    /// Finds an acceptor address at which another process runs on a copy of this node's data, which would count its vote twice.
    /// Returns null if there is none.
    /// </summary>
    public Task<string?> FindDoubleAsync(CancellationToken cancellationToken = default) =>
        Monitor.FindDuplicateAsync(cancellationToken);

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
        using var timeout = new CancellationTokenSource(Options.CallTimeout);
        await _acceptor.ChangeAsync(votes => votes, timeout.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private void Listen()
    {
        _listener = new RegisterListener(Options.ListenEndpoint!, Handler.HandleAsync, _logger, Options.Identity);
        try
        {
            _listener.Start();
        }
        catch (SocketException exception)
        {
            throw new RegisterConfigurationException(
                $"The membership register cannot listen at {Options.ListenEndpoint}: {exception.Message}. "
                    + $"{Options.ListenRemedy}.");
        }

        _peers.Self = new RegisterPeer(Self, Options.AdvertisedAddress ?? _listener.LocalEndpoint.ToString());
    }
}
