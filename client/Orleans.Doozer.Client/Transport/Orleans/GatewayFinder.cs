using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;
using Orleans.Messaging;

namespace Orleans.Doozer;

/// <summary>
/// Finds a cluster's gateways for an Orleans client. Each node's membership register lists the gateways and the other nodes'
/// registers. All addresses must lead to one cluster; otherwise, writes to one would be invisible to reads from the other.
/// </summary>
/// <param name="nodes">The nodes that the user specified, with their registers.</param>
/// <param name="queryNode">Queries a node, and invokes the callback after the handshake.</param>
/// <param name="logger">Logs addresses that lead to another cluster.</param>
/// <param name="time">The clock, or null for the system clock.</param>
internal sealed partial class GatewayFinder(
    IReadOnlyList<NodeAddress> nodes, Func<NodeAddress, Action, Task<ClusterTable>> queryNode, ILogger logger,
    TimeProvider? time = null) : IGatewayListProvider
{
    /// <summary>Replaces a failed gateway within seconds. By default, Orleans caches its list for a minute.</summary>
    public static readonly TimeSpan RefreshPeriod = TimeSpan.FromSeconds(5);

    /// <summary>The wait for other nodes after the first response. An unreachable node must not delay startup.</summary>
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(0.3);

    // A node cannot restart and join another cluster in less time than this.
    private static readonly TimeSpan MaxResponseAge = TimeSpan.FromSeconds(1);

    // A healthy node answers within milliseconds.
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(2);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new();

    // The foreign cluster that was last logged for each address.
    private readonly ConcurrentDictionary<string, string> _loggedClusters = new(StringComparer.Ordinal);

    // Queries that timed out, by address. They keep running, because a process that starts on a busy machine might never get a
    // response if it started each query again.
    private readonly ConcurrentDictionary<string, RegisterQuery> _lateQueries = new(StringComparer.Ordinal);
    private ClusterTable? _known;
    private int _turn;
    private Task<ClusterTable>? _finding;
    private Task<List<Answer>>? _survey;
    private long _surveyedAt;

    /// <summary>Gets the required cluster name, or null for any. A silo rejects a wrong name without giving a reason.</summary>
    public string? ClusterName { get; init; }

    /// <summary>Gets the identity of the cluster that this client uses.</summary>
    public ClusterPin Pin { get; } = new();

    /// <summary>
    /// Gets the check whether a cluster that replaced the pinned one continues its revisions, or null if that cannot be checked.
    /// </summary>
    public Func<NodeAddress, ClusterTable, Task<bool>>? ContinuesRevisions { get; init; }

    /// <summary>Gets the callback for a connection that a gateway of the cluster has accepted.</summary>
    public Action? Connected { get; init; }

    /// <inheritdoc/>
    public TimeSpan MaxStaleness => RefreshPeriod;

    /// <inheritdoc/>
    [Obsolete("Orleans no longer asks; every provider is updatable.")]
    public bool IsUpdatable => true;

    /// <summary>Creates a finder that queries the nodes' membership registers.</summary>
    public static GatewayFinder Create(
        IReadOnlyList<NodeAddress> nodes, ClusterIdentity? identity, string clusterName, ILogger logger) =>
        new(nodes, (node, onHello) => MembershipRegisterClient.QueryAsync(node, identity, onHello), logger)
        {
            ClusterName = clusterName,
        };

    /// <inheritdoc/>
    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task<IList<Uri>> GetGateways() => (await FindAsync(CancellationToken.None).ConfigureAwait(false)).Gateways;

    /// <summary>Finds the cluster's name and gateways.</summary>
    /// <exception cref="IOException">No node returned them. An empty list is never returned instead.</exception>
    /// <exception cref="OrleansConfigurationException">The cluster has another name, or there are two.</exception>
    public Task<ClusterTable> FindAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            // Orleans may call again while a query is in progress.
            if (_finding is null || _finding.IsCompleted)
            {
                _finding = LocateAsync();
                RetryPolicy.Abandon(_finding);
            }

            return _finding.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Verifies that a gateway that has answered still belongs to the pinned cluster.</summary>
    /// <exception cref="IOException">The gateway belongs to another cluster, or no cluster is pinned yet.</exception>
    public async Task VerifyGatewayAsync(EndPoint? gateway, CancellationToken cancellationToken)
    {
        var known = _known ?? throw new IOException("the cluster has not been identified yet");
        var answers = await SurveyAsync(MaxResponseAge).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (answers.Any(answer => answer.Table is null || IsOtherCluster(answer)))
        {
            // A node that was unreachable or new may have joined a cluster since the cached query.
            answers = await SurveyAsync(TimeSpan.Zero).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        if (answers.FirstOrDefault(answer => IsOtherCluster(answer) && answer.Table!.ContainsGateway(gateway)) is { } other)
        {
            throw new IOException(
                $"the gateway at {gateway} belongs to cluster {other.Table?.ClusterId} now, not to {known.ClusterId}");
        }

        Connected?.Invoke();
    }

    /// <summary>Checks whether any node of the cluster answers, even without a majority.</summary>
    public async Task<bool> IsAnyNodeReachableAsync() => (await SurveyAsync(MaxResponseAge).ConfigureAwait(false)).Exists(
        answer => answer.Problem is NodeNotReadyException || Classify(answer) == ClusterRelation.Own);

    /// <summary>Lists the nodes as the user specified them, for messages.</summary>
    public override string ToString() => string.Join(", ", nodes.Select(node => node.Name));

    private async Task<ClusterTable> LocateAsync()
    {
        var (node, table) = _known is { } known
            ? await FindAgainAsync(known).ConfigureAwait(false)
            : await ChooseAsync().ConfigureAwait(false);
        Pin.Accept(node.Register, table.ClusterId);
        return _known = table;
    }

    /// <summary>Queries all nodes, and requires those that answer to be in the same cluster.</summary>
    private async Task<(NodeAddress Node, ClusterTable Table)> ChooseAsync()
    {
        var answers = await SurveyAsync(TimeSpan.Zero).ConfigureAwait(false);

        // A node that was down while its cluster was recovered reports the old cluster until it learns of the recovery.
        bool IsSuperseded(ClusterTable table) =>
            answers.Any(other => other.Table is { } newer && ClusterIncarnation.Succeeds(newer.ClusterId, table.ClusterId));

        var found = answers.Where(answer => answer.Table is { } table && !IsSuperseded(table))
            .Select(answer => (answer.Node, Table: answer.Table!)).ToList();
        if (found.Count == 0)
        {
            throw CreateNotFoundException(answers);
        }

        var clusters = found.GroupBy(answer => (answer.Table.ClusterId, answer.Table.ClusterName)).ToList();
        if (clusters.Count > 1)
        {
            var descriptions = clusters.Select(cluster => string.Join(", ", cluster.Select(answer => answer.Node.Name))
                + $" to '{cluster.Key.ClusterName}' ({cluster.Key.ClusterId})");
            throw new OrleansConfigurationException(
                $"The addresses lead to {clusters.Count} clusters, which do not share data: "
                + string.Join("; ", descriptions)
                + ". List the addresses of only one cluster.");
        }

        if (ClusterName is not null && clusters[0].Key.ClusterName != ClusterName)
        {
            throw new OrleansConfigurationException(
                $"The cluster at {this} is called '{clusters[0].Key.ClusterName}', not '{ClusterName}'. "
                + "Correct the cluster name or the address.");
        }

        found.ForEach(answer => Pin.Accept(answer.Node.Register, answer.Table.ClusterId));
        return found[0];
    }

    /// <summary>
    /// Queries the nodes in turn for the pinned cluster. The first node rotates, so that every address is eventually checked.
    /// </summary>
    private async Task<(NodeAddress Node, ClusterTable Table)> FindAgainAsync(ClusterTable known)
    {
        var answers = new List<Answer>();
        var first = (int)((uint)Interlocked.Increment(ref _turn) % (uint)nodes.Count);
        var candidates = nodes.Skip(first).Concat(nodes.Take(first)).Concat(known.Registers);
        foreach (var node in candidates.DistinctBy(node => node.Register, StringComparer.Ordinal))
        {
            var answer = await QueryAsync(node).ConfigureAwait(false);
            answers.Add(answer);
            if (answer.Table is { } table && !IsOtherCluster(answer))
            {
                answers.ForEach(other => LogIfOtherCluster(other, table));
                return (node, table);
            }
        }

        // A cluster that was restored from a backup has a new id. It is accepted only at an address of the pinned cluster,
        // and only when that cluster no longer answers anywhere. A superseded cluster whose old disks come back is never
        // accepted.
        foreach (var answer in answers)
        {
            if (answer.Table is { } table && Classify(answer) == ClusterRelation.Replacement
                && table.ClusterName == known.ClusterName && nodes.Contains(answer.Node)
                && (ContinuesRevisions is null || await ContinuesRevisions(answer.Node, table).ConfigureAwait(false)))
            {
                return (answer.Node, table);
            }
        }

        answers.Where(answer => Classify(answer) == ClusterRelation.Foreign).ToList()
            .ForEach(other => LogIfOtherCluster(other, known));
        throw CreateNotFoundException(answers);
    }

    /// <summary>Queries all nodes, or reuses the last query if it is more recent than <paramref name="age"/>.</summary>
    private Task<List<Answer>> SurveyAsync(TimeSpan age)
    {
        lock (_lock)
        {
            if (_survey is null || _time.GetElapsedTime(_surveyedAt) >= age)
            {
                (_survey, _surveyedAt) = (QueryAllAsync(), _time.GetTimestamp());
            }

            return _survey;
        }
    }

    private async Task<List<Answer>> QueryAllAsync()
    {
        var queries = nodes.Concat(_known?.Registers ?? []).DistinctBy(node => node.Register, StringComparer.Ordinal)
            .Select(QueryAsync).ToList();
        await foreach (var query in Task.WhenEach(queries).ConfigureAwait(false))
        {
            if ((await query.ConfigureAwait(false)).Table is not null)
            {
                break;
            }
        }

        await ((Task)Task.WhenAll(queries)).WaitAsync(GracePeriod, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. queries.Where(query => query.IsCompletedSuccessfully).Select(query => query.Result)];
    }

    /// <summary>Classifies the cluster of a node; returns null if the node did not answer.</summary>
    private ClusterRelation? Classify(Answer answer) =>
        answer.Table is { } table ? Pin.Classify(answer.Node.Register, table.ClusterId) : null;

    private bool IsOtherCluster(Answer answer) => Classify(answer) is not (null or ClusterRelation.Own);

    private static Exception CreateNotFoundException(List<Answer> answers)
    {
        var text = string.Join("; ", answers.Select(
            answer => $"{answer.Node}: {answer.Problem?.Message ?? $"it belongs to cluster {answer.Table?.ClusterId}"}"));
        if (answers.Any(answer => answer.Problem is StrangerException))
        {
            // Retries cannot succeed until the secret is changed.
            return new OrleansConfigurationException($"The cluster rejects this client: {text}");
        }

        return answers.Any(answer => answer.Problem is NodeNotReadyException)
            ? new NodeNotReadyException(text)
            : new IOException(text);
    }

    private async Task<Answer> QueryAsync(NodeAddress node)
    {
        var query = _lateQueries.TryRemove(node.Register, out var earlier) && IsReusable(earlier.Answer)
            ? earlier
            : new(queryNode, node, _time);
        try
        {
            return new(node, (await query.Answer.WaitAsync(QueryTimeout, _time).ConfigureAwait(false)).Table, null);
        }
        catch (TimeoutException)
        {
            RetryPolicy.Abandon(query.Answer);
            _lateQueries[node.Register] = query;
            var problem = query.HasHandshaken
                ? new NodeNotReadyException(NodeNotReadyException.NoMajority)
                : new IOException($"no answer within {QueryTimeout.TotalSeconds:0} s");
            return new(node, null, problem);
        }
        catch (IOException exception)
        {
            return new(node, null, exception);
        }
    }

    private bool IsReusable(Task<(ClusterTable Table, long At)> query) =>
        !query.IsCompleted || (query.IsCompletedSuccessfully && _time.GetElapsedTime(query.Result.At) < MaxResponseAge);

    private void LogIfOtherCluster(Answer answer, ClusterTable known)
    {
        if (answer.Table is { } table && Classify(answer) is ClusterRelation.Foreign or ClusterRelation.Replacement
            && _loggedClusters.GetValueOrDefault(answer.Node.Register) != table.ClusterId)
        {
            _loggedClusters[answer.Node.Register] = table.ClusterId;
            LogOther(answer.Node.Name, table.ClusterName, table.ClusterId, known.ClusterName, known.ClusterId);
        }
    }

    [LoggerMessage(1, LogLevel.Error,
        "{Address} belongs to another cluster, '{Other}' ({OtherId}); this program uses '{Known}' ({KnownId}). "
        + "Its responses are ignored. List the addresses of only one cluster, or join that node to this one.")]
    private partial void LogOther(string address, string other, string otherId, string known, string knownId);

    private sealed record Answer(NodeAddress Node, ClusterTable? Table, IOException? Problem);

    /// <summary>A query to one node's membership register.</summary>
    private sealed class RegisterQuery
    {
        private volatile bool _hasHandshaken;

        public RegisterQuery(Func<NodeAddress, Action, Task<ClusterTable>> queryNode, NodeAddress node, TimeProvider time) =>
            Answer = QueryAsync(queryNode, node, time);

        /// <summary>Gets the response and the timestamp of its arrival.</summary>
        public Task<(ClusterTable Table, long At)> Answer { get; }

        /// <summary>Gets whether the node has completed the handshake, in which it identifies its cluster.</summary>
        public bool HasHandshaken => _hasHandshaken;

        private async Task<(ClusterTable Table, long At)> QueryAsync(
            Func<NodeAddress, Action, Task<ClusterTable>> queryNode, NodeAddress node, TimeProvider time) =>
            (await queryNode(node, () => _hasHandshaken = true).ConfigureAwait(false), time.GetTimestamp());
    }
}
