using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;
using Orleans.Messaging;

namespace Orleans.Doozer;

/// <summary>
/// Finds a cluster's gateways for an Orleans client. Each node's membership register lists the gateways and the other nodes'
/// registers. To the <see cref="ConnectionPolicy"/>, a query is a connection that is opened on demand and closes at once.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Nothing runs between queries, and the finder outlives its containers.")]
internal sealed class GatewayFinder : IGatewayListProvider
{
    /// <summary>Replaces a failed gateway within seconds. By default, Orleans caches its list for a minute.</summary>
    public static readonly TimeSpan RefreshPeriod = TimeSpan.FromSeconds(5);

    // A node cannot restart and join another cluster in less time than this.
    private static readonly TimeSpan MaxResponseAge = TimeSpan.FromSeconds(1);

    // A healthy node answers within milliseconds.
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);

    private const string ClosedGateways =
        "no node opens an Orleans gateway, as when the nodes have only passwords (DOOZER_RWSECRET); set SinglePort in the "
        + "client's options and append the password to the URI (&sk=PASSWORD), or set DOOZER_SECRET on all nodes and clients";

    private readonly string _names;
    private readonly Func<NodeAddress, Action, Task<ClusterTable>> _queryNode;
    private readonly TimeProvider _time;
    private readonly SemaphoreSlim _turn = new(1, 1);

    // Queries that timed out, by address. They keep running, because a process that starts on a busy machine might never get a
    // response if it started each query again.
    private readonly ConcurrentDictionary<string, RegisterQuery> _lateQueries = [];
    private (ConnectionStatus Status, long StartedAt)? _survey;
    private ClusterTable? _known;

    /// <summary>
    /// Creates a finder. It checks a <paramref name="clusterName"/>, because a silo rejects a wrong one without giving a reason.
    /// </summary>
    public GatewayFinder(
        IReadOnlyList<NodeAddress> nodes, string? clusterName, Func<NodeAddress, Action, Task<ClusterTable>> queryNode,
        ILogger logger, TimeProvider time)
    {
        (_names, _queryNode, _time) = (string.Join(", ", nodes.Select(node => node.Name)), queryNode, time);
        var seeds = nodes.Select(node => new NodeEndpoint(node.Register, node.Name));
        Connector = new(new(seeds, new(IsOnDemand: true, clusterName), Random.Shared), QueryAsync, logger, time);
    }

    public Connector<ClusterTable> Connector { get; }

    /// <summary>Gets or sets the function that reads a replacement cluster's revision. By default, any passes.</summary>
    public Func<string, ClusterTable, Task<Revision>> GetRevisionAsync { get; set; } =
        static (_, _) => Task.FromResult(ClusterPin.AnyRevision);

    public TimeSpan MaxStaleness => RefreshPeriod;

    [Obsolete("Orleans no longer asks; every provider is updatable.")]
    public bool IsUpdatable => true;

    /// <summary>Creates a finder that queries the nodes' membership registers.</summary>
    public static GatewayFinder Create(IReadOnlyList<NodeAddress> nodes, ClusterIdentity? identity, string? name, ILogger log) =>
        new(nodes, name, (node, hello) => MembershipRegisterClient.QueryAsync(node, identity, hello), log, TimeProvider.System);

    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    public async Task<IList<Uri>> GetGateways() => (await FindAsync(CancellationToken.None).ConfigureAwait(false)).Gateways;

    /// <summary>Finds the cluster's name and gateways.</summary>
    /// <exception cref="IOException">No node returned them. An empty list is never returned instead.</exception>
    /// <exception cref="OrleansConfigurationException">The cluster rejects this client, or is the wrong one.</exception>
    public async Task<ClusterTable> FindAsync(CancellationToken cancellationToken) =>
        await AskAsync(asksAll: _known is null).WaitAsync(cancellationToken).ConfigureAwait(false) switch
        {
            { IsConnected: true } => _known!,
            { Refusal: not null } status => throw new OrleansConfigurationException($"Cannot use the cluster: {status}"),
            { HasWaitingNode: true } status => throw new NodeNotReadyException($"{status}"),
            var status => throw new IOException($"{status}"),
        };

    /// <summary>Verifies that a gateway that has answered still belongs to the pinned cluster.</summary>
    /// <exception cref="IOException">The gateway belongs to another cluster, or no cluster is pinned yet.</exception>
    public async Task VerifyGatewayAsync(EndPoint? gateway, CancellationToken cancellationToken)
    {
        _ = _known ?? throw new IOException("the cluster has not been identified yet");
        var status = await AskAsync(asksAll: true).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (status.Failures.FirstOrDefault(each => (each.Node as ClusterTable)?.ContainsGateway(gateway) == true) is { } other)
        {
            throw new IOException($"the gateway at {gateway} is not used: {other}");
        }
    }

    /// <summary>Returns the latest response with the members' client addresses, or null if there is none.</summary>
    public NodeInfo? DescribeCluster() => _known is { } table
        ? table with { Members = [.. ClusterAddress.ClientAddressesOf(table.Members)] }
        : null;

    /// <summary>Lists the nodes as the user specified them, for messages.</summary>
    public override string ToString() => _names;

    /// <summary>Queries one register after another until the cluster answers, or all at once.</summary>
    public async Task<ConnectionStatus> AskAsync(bool asksAll)
    {
        var asked = _time.GetTimestamp();
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            // A node that failed in an earlier survey may have joined a cluster since.
            if (asksAll && _survey is var (last, startedAt)
                && (startedAt > asked || (last.Failures.Count == 0 && _time.GetElapsedTime(startedAt) < MaxResponseAge)))
            {
                return last;
            }

            var started = _time.GetTimestamp();
            var (status, table) = await Connector.ConnectAsync([], asksAll).ConfigureAwait(false);
            _known = table ?? _known;
            _survey = asksAll ? (status, started) : _survey;
            return status;
        }
        finally
        {
            _turn.Release();
        }
    }

    private async Task<(ClusterTable? Link, DialFailure? Failure)> QueryAsync(ConnectionAction.Dial dial, CancellationToken stop)
    {
        var node = new NodeAddress(dial.Endpoint.Name, dial.Endpoint.Address);
        var query = _lateQueries.TryRemove(node.Register, out var late) && IsReusable(late.Answer) ? late : StartQuery(node);
        ClusterTable? table = null;
        try
        {
            table = (await query.Answer.WaitAsync(QueryTimeout, _time, stop).ConfigureAwait(false)).Table;
            if (table.HasClosedGateways)
            {
                return (null, new(FailureKind.Rejected, ClosedGateways) { Name = $"{node}" });
            }

            return dial.NeedsRevision
                ? (table with { Revision = await GetRevisionAsync(node.Name, table).ConfigureAwait(false) }, null)
                : (table, null);
        }
        catch (Exception exception) when (table is null && exception is TimeoutException or OperationCanceledException)
        {
            query.Answer.Abandon();
            _lateQueries[node.Register] = query;
            var (kind, reason) = query.Hello.IsCompleted
                ? (FailureKind.NotReady, NodeNotReadyException.NoMajority)
                : (FailureKind.Unreachable, $"no answer within {QueryTimeout.TotalSeconds:0} s");
            return (null, new(kind, reason) { Name = $"{node}" });
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            var kind = exception switch
            {
                StrangerException => FailureKind.Rejected,
                NodeNotReadyException => FailureKind.NotReady,
                _ => FailureKind.Unreachable,
            };
            return (null, new(kind, exception.Message, exception, table) { Name = $"{node}" });
        }
    }

    private RegisterQuery StartQuery(NodeAddress node)
    {
        var hello = new TaskCompletionSource();
        return new(RunAsync(), hello.Task);

        async Task<(ClusterTable, long)> RunAsync() =>
            (await _queryNode(node, hello.SetResult).ConfigureAwait(false), _time.GetTimestamp());
    }

    private bool IsReusable(Task<(ClusterTable Table, long At)> query) =>
        !query.IsCompleted || (query.IsCompletedSuccessfully && _time.GetElapsedTime(query.Result.At) < MaxResponseAge);

    /// <summary>A query's response with its time of arrival, and the handshake that identified the cluster.</summary>
    private sealed record RegisterQuery(Task<(ClusterTable Table, long At)> Answer, Task Hello);
}
