using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>A connection that carries calls to one node.</summary>
internal interface INodeChannel : INodeLink, IConnectedChannel, IWatchChannel
{
    string IConnectedChannel.NodeId => Node.Node;
}

/// <summary>The TCP transport. Calls use the connections that the policy chose, and never wait here.</summary>
internal sealed class TcpTransport : IStoreTransport, IAsyncDisposable
{
    private readonly bool _isOnDemand;
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NodeInfo? _cluster;

    public TcpTransport(
        DoozerUri uri, ConnectionSettings settings, Dialer<INodeChannel> dialer, RetrySchedule retry, ILogger logger,
        TimeProvider time, ClusterConnection? connection = null)
    {
        var names = string.Join(", ", uri.Addresses);
        _isOnDemand = settings.IsOnDemand;
        Connection = connection ?? new(_opened.Task) { Problem = $"no node has answered yet at {names}", Retry = retry };
        var seeds = uri.Addresses.Select(address => new NodeEndpoint($"{address}", $"{address}"));
        Connector = new(new(seeds, settings, retry.Random), DialAsync, logger, time)
        {
            GetSeenRevision = () => Connection.GetLatestRevision(),
            Reported = new ConnectionReporter(Connection, names, logger, time).Report,
        };
        Connector.Reported += status =>
        {
            if (status.IsConnected)
            {
                _cluster = Connector.Links.LastOrDefault()?.Node ?? _cluster;
                _opened.TrySetResult();
            }
        };
        if (!_isOnDemand)
        {
            _ = Connector.ConnectAsync([], asksAll: true);
        }

        async Task<(INodeChannel?, DialFailure?)> DialAsync(ConnectionAction.Dial dial, CancellationToken stop)
        {
            var result = await dialer(dial, stop).ConfigureAwait(false);
            if (result.Link is TcpChannel channel && !_isOnDemand)
            {
                channel.Wire.IsLastResort = AreAllNodesSilent;
            }

            return result;
        }
    }

    /// <summary>Gets the connection state that calls wait on.</summary>
    public ClusterConnection Connection { get; }

    public Connector<INodeChannel> Connector { get; }

    /// <summary>Gets a task that completes on this transport's first connection.</summary>
    public Task Opened => _opened.Task;

    /// <summary>Gets the cluster as the latest connection described it, or null before the first one.</summary>
    public NodeInfo? Cluster => _cluster;

    public IReadOnlyList<IConnectedChannel> Connections => Connector.Links;

    public IStoreChannel this[int index] => Connector.Links is [_, ..] open
        ? open[index % open.Length]
        : throw new NotSentException(Connection.OutageReason ?? Connection.Problem);

    /// <summary>Creates an application's transport, which keeps a connection to each node.</summary>
    /// <exception cref="FormatException">The URI or the identity is invalid.</exception>
    public static TcpTransport Open(string text, DoozerClientOptions options, ILogger logger, TimeProvider time)
    {
        var uri = ClusterAddress.Parse(text) with { Identity = options.Identity.Open(acceptsToken: true) };
        var transport = Open(uri, options.Store, connection: null, logger, time);
        transport.Connection.ClientPorts = new(uri, () => transport.Cluster);
        return transport;
    }

    /// <summary>Creates an application's transport, optionally for a connection that calls already wait on.</summary>
    public static TcpTransport Open(DoozerUri uri, string store, ClusterConnection? connection, ILogger log, TimeProvider time)
    {
        var settings = new ConnectionSettings(IsOnDemand: false, uri.ClusterName);
        return new(uri, settings, CreateDialer(uri, store, time), RetrySchedule.Default, log, time, connection);
    }

    /// <summary>Determines whether a client port serves a store, or at least rejects the client's credentials.</summary>
    public static async Task<bool> ProbeAsync(DoozerUri uri, string store, TimeProvider time, CancellationToken stop)
    {
        var probe = new TcpTransport(
            uri, new(IsOnDemand: true), CreateDialer(uri, store, time), RetrySchedule.Default, NullLogger.Instance, time);
        await using var closing = probe.ConfigureAwait(false);
        var (status, _) = await probe.Connector.ConnectAsync([], asksAll: true).WaitAsync(stop).ConfigureAwait(false);
        return status.IsConnected || status.Refusal?.Cause is NotAdmittedException;
    }

    public IWatchChannel GetWatchChannel(string node) => Array.Find(Connector.Links, channel => channel.Node.Node == node)
        ?? throw new NotSentException($"there is no connection to node {node}");

    public Task ReconnectAsync() => _isOnDemand ? Connector.ConnectAsync([], asksAll: false) : Task.CompletedTask;

    public void OnSilent() => Connector.Handle(static policy => policy.OnSilent());

    public ValueTask DisposeAsync()
    {
        Connector.Dispose();
        return default;
    }

    private static Dialer<INodeChannel> CreateDialer(DoozerUri uri, string store, TimeProvider time) =>
        new TcpDialer(uri, (wire, token) => TcpChannel.OpenAsync(wire, uri with { Store = store }, time, token), time)
        {
            AdaptsTimeout = true,
        }.DialAsync;

    /// <summary>Returns false while a node has no connection, because a load balancer could lead a new one there.</summary>
    private bool AreAllNodesSilent()
    {
        var open = Connector.Links;
        return open.DistinctBy(channel => channel.Node.Node).Count() >= _cluster?.Members.Count
            && Array.TrueForAll(open, channel => channel.IsSuspected);
    }
}
