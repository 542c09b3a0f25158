using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>
/// Discovers every node of a cluster from the addresses of a URI, and queries each one directly. The survey therefore works
/// without a quorum, and an unresponsive node delays only its own result.
/// </summary>
internal sealed class ClusterSurvey(DoozerUri uri, TimeSpan timeout, TimeProvider time) : IDisposable
{
    /// <summary>How long one node may take to answer.</summary>
    internal static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The maximum number of discovery rounds. A node with a newer state may list nodes not yet known.</summary>
    private const int RoundsMax = 3;

    private readonly Dictionary<ServerAddress, NodeProbe> probes = [];
    private MemberFiles control = MemberFiles.None;
    private string clusterId = "";

    /// <summary>The URI with the addresses of the joined nodes that responded, for sending a change.</summary>
    internal DoozerUri Reachable
    {
        get
        {
            List<ServerAddress> found =
                [.. Answers().Where(answer => answer.Report is { Joined: true }).Select(answer => answer.Address)];
            return found.Count > 0 ? uri with { Addresses = found } : uri;
        }
    }

    /// <summary>The addresses that were asked and sent no report, each with the reason.</summary>
    internal IReadOnlyList<NodeAnswer> Unanswered => Answers().FindAll(answer => answer.Report is null);

    /// <summary>Returns the addresses of the nodes that responded, by the stores that they serve.</summary>
    internal ILookup<string, ServerAddress> GetAddressesByStore() => Answers()
        .SelectMany(answer => answer.Report?.Stores ?? [], (answer, store) => (Store: store, answer.Address))
        .ToLookup(served => served.Store, served => served.Address, StringComparer.Ordinal);

    /// <summary>Discovers and queries all nodes.</summary>
    /// <exception cref="CommandException">No address of the URI responds, or they belong to different clusters.</exception>
    internal async Task<ClusterState> SurveyAsync(CancellationToken cancellationToken)
    {
        await QueryNewAsync(uri.Addresses, cancellationToken);
        RequireOneCluster();
        for (int round = 0; round < RoundsMax; round++)
        {
            if (!await ReadControlFilesAsync(cancellationToken)
                || !await QueryNewAsync(control.Nodes.Where(IsMissing).SelectMany(AddressOf), cancellationToken))
            {
                break;
            }
        }

        return await EvaluateAsync(await RequeryAsync(cancellationToken), cancellationToken);
    }

    /// <summary>Counts leases and locks on the most up-to-date node; returns null if no node has joined.</summary>
    /// <exception cref="CommandException">That node fails during the count, or there are too many files.</exception>
    internal async Task<LockCounts?> CountLocksAsync(CancellationToken cancellationToken)
    {
        NodeProbe? mostRecent = FindMostRecent();
        return mostRecent is null ? null : await mostRecent.CountLocksAsync(mostRecent.Report!.Revision, cancellationToken);
    }

    /// <summary>Reads the store's streams, jobs and access tokens on its leader, or else on the most up-to-date node.</summary>
    internal async Task<StoreInspection> InspectAsync(string store, ClusterState state, CancellationToken cancellationToken)
    {
        var inspection = new StoreInspection(store, time.GetUtcNow());
        if (uri.Identity is { IsToken: true })
        {
            inspection.Skip("only the files that the access token may read were examined");
        }

        // In an idle store, a partitioned node is as recent as any other, but it cannot report the tokens' usage.
        NodeProbe? node = FindReadable().FirstOrDefault(probe => probe.Report!.Node == state.Leader) ?? FindMostRecent();
        if (node is not null)
        {
            await inspection.ReadAsync(node, state.IsHealthy, cancellationToken);
        }
        else
        {
            inspection.Skip("no node that has its data has answered");
        }

        return inspection;
    }

    /// <summary>Inspects another store that the nodes serve, like <see cref="InspectAsync"/>.</summary>
    internal async Task<StoreInspection> InspectOtherAsync(string store, ClusterState state, CancellationToken cancellationToken)
    {
        using var other = new ClusterSurvey(uri with { Store = store }, timeout, time);
        await other.QueryNewAsync(GetAddressesByStore()[store], cancellationToken);
        return await other.InspectAsync(store, state, cancellationToken);
    }

    /// <summary>Queries the nodes that have responded again, and rereads the membership files.</summary>
    internal async Task<ClusterState> RefreshAsync(CancellationToken cancellationToken)
    {
        long reference = await RequeryAsync(cancellationToken);
        await ReadControlFilesAsync(cancellationToken);
        return await EvaluateAsync(reference, cancellationToken);
    }

    /// <summary>Adds further nodes to the survey. Returns null if all of them have been queried already.</summary>
    internal async Task<ClusterState?> ExtendAsync(IEnumerable<ServerAddress> addresses, CancellationToken cancellationToken) =>
        await QueryNewAsync(addresses, cancellationToken) ? await RefreshAsync(cancellationToken) : null;

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (NodeProbe probe in probes.Values)
        {
            probe.Dispose();
        }
    }

    private static IEnumerable<ServerAddress> AddressOf(NodeEntry node) =>
        ServerAddress.TryParse(node.Address, out ServerAddress address) ? [address] : [];

    private Task<ClusterState> EvaluateAsync(long reference, CancellationToken cancellationToken)
    {
        NodeProbe? witness =
            probes.Values.FirstOrDefault(probe => AnswerOf(probe).Report is { Joined: true, Broken: "", Leader.Length: > 0 });
        return ClusterState.EvaluateAsync(control, Answers(), reference, witness, cancellationToken);
    }

    // Lag is measured against the highest revision known before this query, so that the nodes of a busy store do not seem behind.
    private async Task<long> RequeryAsync(CancellationToken cancellationToken)
    {
        long reference = Reports().Select(report => report.Revision).DefaultIfEmpty().Max();
        await Task.WhenAll(probes.Values.Where(probe => probe.HasAnswered).Select(probe => probe.QueryAsync(cancellationToken)));
        return reference;
    }

    private IEnumerable<NodeProbe> FindReadable() =>
        probes.Values.Where(probe => AnswerOf(probe).Report is { Joined: true, Revision: > 0 });

    private NodeProbe? FindMostRecent() => FindReadable().MaxBy(probe => probe.Report!.AppliedSlot);

    private List<NodeAnswer> Answers() => [.. probes.Values.Select(AnswerOf)];

    private IEnumerable<StatusReport> Reports() => Answers().Select(answer => answer.Report).OfType<StatusReport>();

    private bool IsMissing(NodeEntry node) => Reports().All(report => report.Node != node.Id);

    // Returns false if there was no new address to query.
    private async Task<bool> QueryNewAsync(IEnumerable<ServerAddress> addresses, CancellationToken cancellationToken)
    {
        List<NodeProbe> asked =
        [
            .. addresses.Distinct().Where(address => !probes.ContainsKey(address))
                .Select(address => new NodeProbe(uri, address, timeout, time)),
        ];
        asked.ForEach(probe => probes.Add(probe.Address, probe));
        await Task.WhenAll(asked.Select(probe => probe.QueryAsync(cancellationToken)));
        return asked.Count > 0;
    }

    private void RequireOneCluster()
    {
        List<NodeProbe> answered = [.. probes.Values.Where(probe => probe.Report is not null)];
        if (answered.Count == 0)
        {
            throw probes.Values.Select(probe => probe.Rejection).OfType<NotAdmittedException>().FirstOrDefault() as CommandException
                ?? new CannotConnectException(
                    [.. probes.Values.Select(probe => new ConnectFailure($"{probe.Address}", probe.Reason))]);
        }

        List<NodeProbe> members = [.. answered.Where(probe => probe.Report!.ClusterId.Length > 0)];
        clusterId = members.Count > 0 ? members[0].Report!.ClusterId : "";
        if (members.Find(probe => probe.Report!.ClusterId != clusterId) is { } foreign)
        {
            throw new CommandException(ServerError.Printable($"{members[0].Address} belongs to cluster {clusterId} and "
                + $"{foreign.Address} to cluster {foreign.Report!.ClusterId}; list addresses of only one cluster"));
        }
    }

    // Reads from the most up-to-date node, or from the next if it fails. Returns false if no newer state was read.
    private async Task<bool> ReadControlFilesAsync(CancellationToken cancellationToken)
    {
        IEnumerable<NodeProbe> candidates = probes.Values
            .Where(probe => AnswerOf(probe).Report is { Joined: true, Revision: > 0 } report && report.Revision > control.Revision)
            .OrderByDescending(probe => probe.Report!.AppliedSlot).ToList();
        CommandException? failure = null;
        foreach (NodeProbe probe in candidates)
        {
            try
            {
                control = await probe.ReadControlFilesAsync(probe.Report!.Revision, cancellationToken);
                return true;
            }
            catch (CommandException exception)
            {
                failure = exception;
            }
        }

        return failure is null || control.Revision > 0 ? false : throw failure;
    }

    // A node of another cluster may now use the address of a former member.
    private NodeAnswer AnswerOf(NodeProbe probe) =>
        probe.Report is { ClusterId: { Length: > 0 } other } && clusterId.Length > 0 && other != clusterId
            ? NodeAnswer.FromOtherCluster(probe.Address, other)
            : probe.Answer;
}
