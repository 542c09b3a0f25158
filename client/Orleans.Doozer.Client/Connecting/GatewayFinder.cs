using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;
using Orleans.Messaging;

namespace Orleans.Doozer;

/// <summary>
/// Finds a cluster's gateways for an Orleans client. Any node's membership register tells them; it also names the registers of the other nodes. All are of
/// one cluster: where addresses lead to two, writes would go to either, and be gone from the sight of whoever reads from the other.
/// </summary>
/// <param name="nodes">The nodes as the user knows them, and where their registers are.</param>
/// <param name="ask">Asks a node, and tells when it has greeted (<see cref="RegisterDoor"/>).</param>
/// <param name="logger">Told of addresses that lead to another cluster.</param>
/// <param name="time">The clock; null for the system's.</param>
internal sealed partial class GatewayFinder(
    IReadOnlyList<NodeAddress> nodes, Func<NodeAddress, Action, Task<ClusterTable>> ask, ILogger logger, TimeProvider? time = null) : IGatewayListProvider
{
    /// <summary>A gateway that died is replaced within seconds; Orleans would keep its list for a minute.</summary>
    public static readonly TimeSpan RefreshPeriod = TimeSpan.FromSeconds(5);

    /// <summary>How long the first answer waits for the others. A start is not held up by a node that is away.</summary>
    public static readonly TimeSpan Glance = TimeSpan.FromSeconds(0.3);

    // No node stops, starts and is in another cluster in less.
    private static readonly TimeSpan Fresh = TimeSpan.FromSeconds(1);
    // A node that answers takes milliseconds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    private readonly TimeProvider _time = time ?? TimeProvider.System;
    private readonly Lock _lock = new();

    // The foreign cluster that was last logged for each address.
    private readonly ConcurrentDictionary<string, string> _told = new(StringComparer.Ordinal);

    // Questions that nobody waits for any more, by the address. They go on: a program that starts on a busy machine is slow itself, and would never hear an answer if it began anew each time.
    private readonly ConcurrentDictionary<string, Question> _late = new(StringComparer.Ordinal);
    private ClusterTable? _known;
    private int _turn;
    private Task<ClusterTable>? _finding;
    private Task<List<Answer>>? _look;
    private long _lookedAt;

    /// <summary>The name that the cluster must have; null for any. A silo refuses clients that go by another one, without telling them why.</summary>
    public string? ClusterName { get; init; }

    /// <summary>Gets the identity of the cluster that this client uses.</summary>
    public ClusterPin Pin { get; } = new();

    /// <summary>Whether another cluster that was found in the place of the known one goes on where that ended; null where that cannot be told.</summary>
    public Func<NodeAddress, ClusterTable, Task<bool>>? GoesOn { get; init; }

    /// <summary>Called when a gateway of the cluster has taken a connection.</summary>
    public Action? Connected { get; init; }

    /// <inheritdoc/>
    public TimeSpan MaxStaleness => RefreshPeriod;

    /// <inheritdoc/>
    [Obsolete("Orleans no longer asks; every provider is updatable.")]
    public bool IsUpdatable => true;

    /// <summary>One that asks the registers themselves.</summary>
    public static GatewayFinder Create(IReadOnlyList<NodeAddress> nodes, ClusterIdentity? identity, string clusterName, ILogger logger) =>
        new(nodes, (node, greeted) => RegisterDoor.AskAsync(node, identity, greeted), logger) { ClusterName = clusterName };

    /// <inheritdoc/>
    public Task InitializeGatewayListProvider() => Task.CompletedTask;

    /// <inheritdoc/>
    public async Task<IList<Uri>> GetGateways() => (await FindAsync(CancellationToken.None).ConfigureAwait(false)).Gateways;

    /// <summary>What the cluster is called, and its gateways.</summary>
    /// <exception cref="IOException">No node could tell. Never an empty list instead.</exception>
    /// <exception cref="OrleansConfigurationException">The cluster has another name, or there are two.</exception>
    public Task<ClusterTable> FindAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            // Orleans may ask again before it has its answer.
            if (_finding is null || _finding.IsCompleted)
            {
                _finding = LocateAsync();
                Attempts.Abandon(_finding);
            }

            return _finding.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Refuses a gateway that has answered and belongs to another cluster now.</summary>
    /// <exception cref="IOException">It does.</exception>
    public async Task RequireOwnAsync(EndPoint? gateway, CancellationToken cancellationToken)
    {
        var known = _known ?? throw new IOException("it is not known yet which cluster this is");
        var answers = await LookAroundAsync(Fresh).WaitAsync(cancellationToken).ConfigureAwait(false);
        if (answers.Any(answer => answer.Table is null || IsOther(answer)))
        {
            // Some node was away, or new: it may be in a cluster by now.
            answers = await LookAroundAsync(TimeSpan.Zero).WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        if (answers.FirstOrDefault(answer => IsOther(answer) && answer.Table!.Has(gateway)) is { } other)
        {
            throw new IOException($"the gateway at {gateway} belongs to cluster {other.Table?.ClusterId} now, not to {known.ClusterId}");
        }

        Connected?.Invoke();
    }

    /// <summary>Whether any node of the cluster answers, though it may lack the others.</summary>
    public async Task<bool> IsAnyThereAsync() => (await LookAroundAsync(Fresh).ConfigureAwait(false)).Exists(
        answer => answer.Problem is NodeNotReadyException || Relate(answer) == ClusterRelation.Own);

    /// <summary>The nodes as the user named them, for messages.</summary>
    public override string ToString() => string.Join(", ", nodes.Select(node => node.Name));

    private async Task<ClusterTable> LocateAsync()
    {
        var (node, table) = _known is { } known ? await FindAgainAsync(known).ConfigureAwait(false) : await ChooseAsync().ConfigureAwait(false);
        Pin.Accept(node.Register, table.ClusterId);
        return _known = table;
    }

    /// <summary>Asks all nodes, and requires that those that answer belong together.</summary>
    private async Task<(NodeAddress Node, ClusterTable Table)> ChooseAsync()
    {
        var answers = await LookAroundAsync(TimeSpan.Zero).ConfigureAwait(false);

        // A node that was away while its cluster was recovered belongs to the old one until it hears of that.
        var found = answers.Where(answer => answer.Table is { } old && !answers.Any(other => other.Table is { } late && ClusterIncarnation.Succeeds(late.ClusterId, old.ClusterId)))
            .Select(answer => (answer.Node, Table: answer.Table!)).ToList();
        if (found.Count == 0)
        {
            throw Nowhere(answers);
        }

        var clusters = found.GroupBy(answer => (answer.Table.ClusterId, answer.Table.ClusterName)).ToList();
        if (clusters.Count > 1)
        {
            throw new OrleansConfigurationException(
                $"The addresses lead to {clusters.Count} clusters, and what is written to one is not in the other: "
                + string.Join("; ", clusters.Select(cluster => $"{string.Join(", ", cluster.Select(answer => answer.Node.Name))} to '{cluster.Key.ClusterName}' ({cluster.Key.ClusterId})"))
                + ". Give the addresses of one.");
        }

        if (ClusterName is not null && clusters[0].Key.ClusterName != ClusterName)
        {
            throw new OrleansConfigurationException(
                $"The cluster at {this} is called '{clusters[0].Key.ClusterName}', not '{ClusterName}'. Give it that name, or the address of the other cluster.");
        }

        found.ForEach(answer => Pin.Accept(answer.Node.Register, answer.Table.ClusterId));
        return found[0];
    }

    /// <summary>Asks one node after the other for the known cluster, each time another one first: so all addresses are looked at now and then.</summary>
    private async Task<(NodeAddress Node, ClusterTable Table)> FindAgainAsync(ClusterTable known)
    {
        var answers = new List<Answer>();
        var first = (int)((uint)Interlocked.Increment(ref _turn) % (uint)nodes.Count);
        foreach (var node in nodes.Skip(first).Concat(nodes.Take(first)).Concat(known.Registers).DistinctBy(node => node.Register, StringComparer.Ordinal))
        {
            var answer = await AskAsync(node).ConfigureAwait(false);
            answers.Add(answer);
            if (answer.Table is { } table && !IsOther(answer))
            {
                answers.ForEach(other => Tell(other, table));
                return (node, table);
            }
        }

        // A cluster that was restored from a backup is another one. It is where the old one was, and that is nowhere. Old disks that come back are no such cluster.
        foreach (var answer in answers)
        {
            if (answer.Table is { } table && Relate(answer) == ClusterRelation.Replacement
                && table.ClusterName == known.ClusterName && nodes.Contains(answer.Node)
                && (GoesOn is null || await GoesOn(answer.Node, table).ConfigureAwait(false)))
            {
                return (answer.Node, table);
            }
        }

        answers.Where(answer => Relate(answer) == ClusterRelation.Foreign).ToList().ForEach(other => Tell(other, known));
        throw Nowhere(answers);
    }

    /// <summary>What all nodes say, or said not long ago.</summary>
    private Task<List<Answer>> LookAroundAsync(TimeSpan age)
    {
        lock (_lock)
        {
            if (_look is null || _time.GetElapsedTime(_lookedAt) >= age)
            {
                (_look, _lookedAt) = (AskAllAsync(), _time.GetTimestamp());
            }

            return _look;
        }
    }

    private async Task<List<Answer>> AskAllAsync()
    {
        var questions = nodes.Concat(_known?.Registers ?? []).DistinctBy(node => node.Register, StringComparer.Ordinal)
            .Select(AskAsync).ToList();
        await foreach (var question in Task.WhenEach(questions).ConfigureAwait(false))
        {
            if ((await question.ConfigureAwait(false)).Table is not null)
            {
                break;
            }
        }

        await ((Task)Task.WhenAll(questions)).WaitAsync(Glance, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return [.. questions.Where(question => question.IsCompletedSuccessfully).Select(question => question.Result)];
    }

    /// <summary>Classifies the cluster of a node; returns null if the node did not answer.</summary>
    private ClusterRelation? Relate(Answer answer) =>
        answer.Table is { } table ? Pin.Relate(answer.Node.Register, table.ClusterId) : null;

    private bool IsOther(Answer answer) => Relate(answer) is not (null or ClusterRelation.Own);

    private static Exception Nowhere(List<Answer> answers)
    {
        // To wait helps only if somebody changes the secret.
        var text = string.Join("; ", answers.Select(answer => $"{answer.Node}: {answer.Problem?.Message ?? $"it belongs to cluster {answer.Table?.ClusterId}"}"));
        return answers.Any(answer => answer.Problem is StrangerException) ? new OrleansConfigurationException($"The cluster does not let this program in: {text}")
            : answers.Any(answer => answer.Problem is NodeNotReadyException) ? new NodeNotReadyException(text) : new IOException(text);
    }

    private async Task<Answer> AskAsync(NodeAddress node)
    {
        var question = _late.TryRemove(node.Register, out var earlier) && IsOfUse(earlier.Answer) ? earlier : new(ask, node, _time);
        try
        {
            return new(node, (await question.Answer.WaitAsync(Patience, _time).ConfigureAwait(false)).Table, null);
        }
        catch (TimeoutException)
        {
            Attempts.Abandon(question.Answer);
            _late[node.Register] = question;
            return new(node, null, question.HasGreeted ? new NodeNotReadyException(NodeNotReadyException.Alone) : new IOException($"no answer within {Patience.TotalSeconds:0} s"));
        }
        catch (IOException exception)
        {
            return new(node, null, exception);
        }
    }

    private bool IsOfUse(Task<(ClusterTable Table, long At)> question) =>
        !question.IsCompleted || (question.IsCompletedSuccessfully && _time.GetElapsedTime(question.Result.At) < Fresh);

    private void Tell(Answer answer, ClusterTable known)
    {
        if (answer.Table is { } table && Relate(answer) is ClusterRelation.Foreign or ClusterRelation.Replacement
            && _told.GetValueOrDefault(answer.Node.Register) != table.ClusterId)
        {
            _told[answer.Node.Register] = table.ClusterId;
            LogOther(answer.Node.Name, table.ClusterName, table.ClusterId, known.ClusterName, known.ClusterId);
        }
    }

    [LoggerMessage(1, LogLevel.Error,
        "{Address} belongs to another cluster, '{Other}' ({OtherId}), than this program uses, '{Known}' ({KnownId}). Its answers are refused. Give the addresses of one cluster, or let that node join this one.")]
    private partial void LogOther(string address, string other, string otherId, string known, string knownId);

    private sealed record Answer(NodeAddress Node, ClusterTable? Table, IOException? Problem);

    /// <summary>What a node was asked.</summary>
    private sealed class Question
    {
        private volatile bool _hasGreeted;

        public Question(Func<NodeAddress, Action, Task<ClusterTable>> ask, NodeAddress node, TimeProvider time) => Answer = AskAsync(ask, node, time);

        /// <summary>What it tells, and when.</summary>
        public Task<(ClusterTable Table, long At)> Answer { get; }

        /// <summary>Whether it has said at least which cluster it belongs to.</summary>
        public bool HasGreeted => _hasGreeted;

        private async Task<(ClusterTable Table, long At)> AskAsync(Func<NodeAddress, Action, Task<ClusterTable>> ask, NodeAddress node, TimeProvider time) =>
            (await ask(node, () => _hasGreeted = true).ConfigureAwait(false), time.GetTimestamp());
    }
}
