using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Checks every second whether a live node was declared dead. It inspects Orleans membership, the nodes' status and logs, and the
/// uptime, which resets when a silo restarts.
/// </summary>
internal sealed class FalseDeathMonitor(DoozerdCluster cluster) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);
    private readonly StatusPoller _board = new([.. cluster.Nodes.Select(node => node.Address)]);
    private readonly MembershipView _membership = new();
    private readonly HashSet<string> _deaths = new(StringComparer.Ordinal);
    private readonly HashSet<string> _suspicions = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _uptimes = new(StringComparer.Ordinal);
    private HashSet<string> _deadBefore = [];
    private string _voters = "";

    /// <summary>Gets the distinct false death declarations.</summary>
    public IReadOnlyCollection<string> Deaths => _deaths;

    /// <summary>Gets the number of suspicion votes, which alone do not declare a silo dead.</summary>
    public int Suspicions => _suspicions.Count;

    /// <summary>The highest ballot of a leader so far.</summary>
    public long Ballot { get; private set; }

    /// <summary>Gets how often a membership or status query received no timely response.</summary>
    public int Unanswered { get; private set; }

    /// <summary>Records the initial state.</summary>
    public async Task BeginAsync(CancellationToken stop)
    {
        var (_, reports) = await _board.WaitUntilAgreedAsync(TimeSpan.FromSeconds(30), stop);
        _voters = VotersOf(reports[0]);
        Ballot = reports[0].BallotRound;
        _deadBefore = [.. MembershipView.DeadSilos(
            await _membership.ReadAsync(cluster.Nodes[0].Address) ?? throw new ScriptFailure("the membership register does not answer"))];
    }

    /// <summary>Monitors the cluster until canceled.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        try
        {
            for (var turn = 0; await timer.WaitForNextTickAsync(stop); turn++)
            {
                await LookAtMembershipAsync(turn);
                LookAtReports(await _board.QueryAsync());
                LookAtProcesses();
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // Cancellation is the normal exit.
        }
    }

    public void Dispose()
    {
        _board.Dispose();
        _membership.Dispose();
    }

    private async Task LookAtMembershipAsync(int turn)
    {
        if (await _membership.ReadAsync(cluster.Nodes[turn % cluster.Nodes.Count].Address) is not { } state)
        {
            Unanswered++;
            return;
        }

        _deaths.UnionWith(MembershipView.DeadSilos(state).Where(silo => !_deadBefore.Contains(silo)).Select(silo => $"{silo} is dead in Orleans' membership"));
        foreach (var row in state.Rows.Values)
        {
            _suspicions.UnionWith((row.Suspects ?? []).Select(vote => $"{vote.Silo} against {row.Silo} at {vote.Ticks}"));
        }
    }

    private void LookAtReports(IReadOnlyList<StatusReport?> reports)
    {
        foreach (var report in reports)
        {
            if (report is null)
            {
                Unanswered++;
                continue;
            }

            if (report.UptimeMs < _uptimes.GetValueOrDefault(report.Node))
            {
                _deaths.Add($"node {report.Node} started again {report.UptimeMs} ms before it was asked");
            }

            if (VotersOf(report) != _voters)
            {
                _deaths.Add($"node {report.Node} says that the voters are {VotersOf(report)}; they were {_voters}");
            }

            _uptimes[report.Node] = report.UptimeMs;
            Ballot = Math.Max(Ballot, report.BallotRound);
        }
    }

    private void LookAtProcesses()
    {
        foreach (var node in cluster.Nodes)
        {
            if (node.Process.HasExited)
            {
                _deaths.Add($"the process of {node.Address} has ended with {node.Process.ExitCode}");
            }

            if (node.Log.Contains("The other nodes declared this node dead", StringComparison.Ordinal))
            {
                _deaths.Add($"the silo of {node.Address} was declared dead");
            }
        }
    }

    private static string VotersOf(StatusReport report) => string.Join(' ', report.Voters.Order(StringComparer.Ordinal));
}
