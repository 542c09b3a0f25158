using Microsoft.Extensions.Logging;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>A connection that carries calls to one node.</summary>
internal interface INodeChannel : INodeLink, IStoreChannel, IWatchChannel
{
    /// <summary>Gets whether the node may be unresponsive, and when it last sent data.</summary>
    (bool IsSuspected, long ReceivedAt) Liveness { get; }

    bool HasLargeTransfer { get; }
}

/// <summary>The TCP transport. Calls use the connections that the policy chose, and never wait here.</summary>
internal sealed class TcpTransport : IStoreTransport, IAsyncDisposable
{
    private readonly bool _isOnDemand;

    public TcpTransport(
        DoozerUri uri, ConnectionSettings settings, Dialer<INodeChannel> dialer, RetrySchedule retry, ILogger logger,
        TimeProvider time)
    {
        var opened = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var names = string.Join(", ", uri.Addresses);
        _isOnDemand = settings.IsOnDemand;
        Connection = new(opened.Task) { Problem = $"no node has answered yet at {names}", Retry = retry };
        var seeds = uri.Addresses.Select(address => new NodeEndpoint($"{address}", $"{address}"));
        Connector = new(new(seeds, settings, retry.Random), dialer, logger, time)
        {
            GetSeenRevision = () => Connection.GetLatestRevision(),
            Reported = new ConnectionReporter(Connection, names, logger, time).Report,
        };
        Connector.Reported += status =>
        {
            if (status.IsConnected)
            {
                opened.TrySetResult();
            }
        };
        if (!_isOnDemand)
        {
            _ = Connector.ConnectAsync([], asksAll: true);
        }
    }

    /// <summary>Gets the connection state that calls wait on.</summary>
    public ClusterConnection Connection { get; }

    public Connector<INodeChannel> Connector { get; }

    public IStoreChannel this[int index] =>
        Pick(index) ?? throw new NotSentException(Connection.OutageReason ?? Connection.Problem);

    /// <summary>Creates an application's transport, which keeps a connection to each node.</summary>
    /// <exception cref="FormatException">The URI or the identity is invalid.</exception>
    public static TcpTransport Open(string text, DoozerClientOptions options, ILogger logger, TimeProvider time)
    {
        var uri = ClusterAddress.Parse(text) with { Identity = options.Identity.Open(acceptsToken: true) };
        var store = uri with { Store = options.Store };
        var dialer = new TcpDialer(uri, (wire, token) => TcpChannel.OpenAsync(wire, store, time, token), time);
        return new(uri, new(IsOnDemand: false, uri.ClusterName), dialer.DialAsync, RetrySchedule.Default, logger, time);
    }

    public IWatchChannel GetWatchChannel(string node) => Array.Find(Connector.Links, channel => channel.Node.Node == node)
        ?? throw new NotSentException($"there is no connection to node {node}");

    public bool HasReceivedSince(int index, long timestamp) => Pick(index)?.Liveness.ReceivedAt > timestamp;

    public bool HasLargeTransfer(int index) => Connector.Links is [_, ..] open && open[index % open.Length].HasLargeTransfer;

    public Task ReconnectAsync() => _isOnDemand ? Connector.ConnectAsync([], asksAll: false) : Task.CompletedTask;

    public void OnSilent() => Connector.Handle(static policy => policy.OnSilent());

    public ValueTask DisposeAsync()
    {
        Connector.Dispose();
        return default;
    }

    /// <summary>Spreads the channel indexes over the connections, and skips a suspected node if another is open.</summary>
    private INodeChannel? Pick(int index)
    {
        var open = Connector.Links;
        for (var i = 0; i < open.Length; i++)
        {
            var channel = open[(index + i) % open.Length];
            if (!channel.Liveness.IsSuspected)
            {
                return channel;
            }
        }

        return open.Length > 0 ? open[index % open.Length] : null;
    }
}
