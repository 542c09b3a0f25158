using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Checks every second that no node was declared dead. It inspects Orleans membership, the nodes' status and logs, and the
/// uptime, which resets when a silo restarts.
/// </summary>
internal sealed class FalseDeaths : Workload
{
    private readonly HashSet<string> _deaths = [];
    private readonly HashSet<string> _suspicions = [];
    private readonly HashSet<long> _ballots = [];
    private readonly Dictionary<string, long> _uptimes = [];
    private Func<Task> _end = null!;
    private int _unanswered;

    public override async Task StartAsync()
    {
        await Cluster.AgreeAsync(TimeSpan.FromSeconds(30), Run.Stop);
        var deadBefore = await ListDeadAsync(turn: 0) ?? throw new DrillFailure("the membership register does not answer");
        _end = Run.RunInBackground(async stop =>
        {
            using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
            using var poller = new StatusPoller(Cluster.Addresses, Cluster.Identity);
            for (var turn = 0; await timer.WaitForNextTickAsync(stop); turn++)
            {
                _deaths.UnionWith((await ListDeadAsync(turn) ?? []).Except(deadBefore).Select(silo => $"{silo} is dead"));
                var reports = await poller.QueryAsync();
                _unanswered += reports.Count(report => report is null);
                reports.OfType<StatusReport>().ToList().ForEach(Inspect);
            }
        });
    }

    public override async Task<string> FinishAsync()
    {
        await _end();
        _deaths.UnionWith(Cluster.Storage
            .Where(node => node.Process.Log.Contains("The other nodes declared this node dead", StringComparison.Ordinal))
            .Select(node => $"{node} logged its death"));
        Require.That(_deaths.Count == 0, $"healthy nodes were declared dead: {string.Join("; ", _deaths)}");
        Require.That(_uptimes.Count == Cluster.Storage.Count, $"only {_uptimes.Count} nodes ever reported their status");
        return $"no deaths, {_suspicions.Count} suspicions, {_ballots.Count - 1} leader changes, {_unanswered} missed replies";
    }

    private async Task<List<string>?> ListDeadAsync(int turn)
    {
        if (await Cluster.ReadMembershipAsync(Cluster.Storage[turn % Cluster.Storage.Count]) is not { } rows)
        {
            _unanswered++;
            return null;
        }

        // A suspicion alone does not declare a silo dead.
        _suspicions.UnionWith(rows.SelectMany(row => row.Suspects ?? [], (row, vote) => $"{vote} against {row.Silo}"));
        return [.. rows.Where(row => row.Status == (int)SiloStatus.Dead).Select(row => row.Silo)];
    }

    private void Inspect(StatusReport report)
    {
        if (report.UptimeMs < _uptimes.GetValueOrDefault(report.Node))
        {
            _deaths.Add($"node {report.Node} restarted {report.UptimeMs} ms before it was asked");
        }

        if (!report.Voters.ToHashSet().SetEquals(Cluster.Storage.Select(node => node.Status!.Node)))
        {
            _deaths.Add($"node {report.Node} reports other voters: {report.Voters}");
        }

        _uptimes[report.Node] = report.UptimeMs;
        _ballots.Add(report.BallotRound);
    }
}
