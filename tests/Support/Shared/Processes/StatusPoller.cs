using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Testing;

/// <summary>Queries the status of each node separately.</summary>
internal sealed class StatusPoller(IReadOnlyList<ServerAddress> nodes, ClusterIdentity? identity = null) : IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);
    private readonly List<NodeConnection> _clients =
        [.. nodes.Select(node => new NodeConnection(node, MaxWait) { Identity = identity })];

    /// <summary>Returns the reports in node order, with null for a node that did not respond.</summary>
    public async Task<IReadOnlyList<StatusReport?>> QueryAsync() => await Task.WhenAll(_clients.Select(client => client.StatusAsync()));

    /// <summary>
    /// Waits until all nodes respond, belong to one cluster, follow one leader, are caught up, and are the voters and the
    /// acceptors of the membership register.
    /// </summary>
    /// <returns>The elapsed time and the reports.</returns>
    /// <exception cref="TimeoutException">The nodes did not agree in time. The message includes their last reports.</exception>
    public async Task<(TimeSpan Took, IReadOnlyList<StatusReport> Reports)> WaitUntilAgreedAsync(TimeSpan timeout, CancellationToken stop)
    {
        IReadOnlyList<StatusReport?> reports = [];
        try
        {
            var took = await Wait.UntilAsync(
                async () => AreAgreed(reports = await QueryAsync()), $"all {nodes.Count} nodes are caught-up voters of one leader", timeout, stop);
            return (took, [.. reports.OfType<StatusReport>()]);
        }
        catch (TimeoutException exception)
        {
            throw new TimeoutException($"{exception.Message}; they report: {string.Join("; ", reports.Select(Describe))}");
        }
    }

    /// <summary>Asks the nodes for their leader until they name one that responds, and returns its index.</summary>
    public async Task<int> WaitForLeaderAsync(CancellationToken stop = default)
    {
        var leader = -1;
        await Wait.UntilAsync(
            async () =>
            {
                leader = FindLeader(await QueryAsync());
                return leader >= 0;
            },
            "the nodes report a leader", stop: stop);
        return leader;
    }

    public void Dispose() => _clients.ForEach(client => client.Dispose());

    /// <summary>Returns the leader according to the report with the highest ballot, or -1 if no node knows one.</summary>
    public static int FindLeader(IReadOnlyList<StatusReport?> reports)
    {
        var leader = reports.Where(report => report is { Leader.Length: > 0 }).MaxBy(report => report!.BallotRound)?.Leader;
        return leader is null ? -1 : reports.ToList().FindIndex(report => report?.Node == leader);
    }

    private static bool AreAgreed(IReadOnlyList<StatusReport?> reports)
    {
        if (reports[0] is not { Joined: true, Leader.Length: > 0 } first)
        {
            return false;
        }

        var ids = reports.Select(report => report?.Node).Order(StringComparer.Ordinal).ToList();
        return reports.All(report => report is { Joined: true, Votes: true, Behind: false }
            && report.ClusterId == first.ClusterId && report.Leader == first.Leader && report.BallotRound == first.BallotRound
            && report.Voters.Order(StringComparer.Ordinal).SequenceEqual(ids))
            && reports[FindLeader(reports)]!.Register.Order(StringComparer.Ordinal).SequenceEqual(ids);
    }

    private static string Describe(StatusReport? report) => report is null ? "(no answer)"
        : $"{report.Node} of {report.ClusterId}: leader '{report.Leader}' at {report.BallotRound}, votes {report.Votes}, behind {report.Behind}, "
            + $"revision {report.Revision}, voters {string.Join(' ', report.Voters)}, register acceptors {string.Join(' ', report.Register)}";
}
