using System.Text.Json;
using Doozer.Cli.Cluster;
using Orleans.Doozer.Protocol;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Tests the health summary that an on-call operator reads first.</summary>
public sealed class HealthSummaryTests
{
    [Theory]
    [InlineData("", "good", "The cluster can write, and one more node may fail.", "")]
    [InlineData("silent 2", "warning", "The cluster can write, but no other node may fail now: 10.0.0.2:8046 is not responding.", "Start 10.0.0.2:8046.")]
    [InlineData("silent 2 3", "stopped", "Writes are unavailable: 10.0.0.2:8046 and 10.0.0.3:8046 are not responding.", "Start 10.0.0.2:8046 and 10.0.0.3:8046.")]
    [InlineData("full 3", "warning", "The cluster can write, but no other node may fail now: the disk of 10.0.0.3:8046 is full.", "Free space on 10.0.0.3:8046;")]
    [InlineData("full 1", "warning", "The cluster can write, but no other node may fail now: the disk of 10.0.0.1:8046 is full.", "Free space on 10.0.0.1:8046;")]
    [InlineData("silent 2, full 3", "stopped", "Writes are unavailable: 10.0.0.2:8046 is not responding, the disk of 10.0.0.3:8046 is full.", "Start 10.0.0.2:8046.")]
    [InlineData("full 1 2 3", "stopped", "Writes are unavailable: the disks of 10.0.0.1:8046, 10.0.0.2:8046 and 10.0.0.3:8046 are full.", "Free space on 10.0.0.1:8046, 10.0.0.2:8046 and 10.0.0.3:8046;")]
    [InlineData("full 2 3", "stopped", "Writes are unavailable: the disks of 10.0.0.2:8046 and 10.0.0.3:8046 are full.", "Free space on 10.0.0.2:8046 and 10.0.0.3:8046;")]
    [InlineData("full 2, waits 3", "stopped", "Writes are unavailable: the disk of 10.0.0.2:8046 is full, 10.0.0.3:8046 is waiting for other nodes.", "Free space on 10.0.0.2:8046;")]
    [InlineData("broken 2", "warning", "The cluster can write, but no other node may fail now: 10.0.0.2:8046 is broken.", "Restart 10.0.0.2:8046.")]
    [InlineData("leaderless", "stopped", "Writes are unavailable: there is no leader.", "The nodes elect a leader")]
    [InlineData("crowded 3", "warning", "The cluster can write, but no other node may fail now: not every voter has memory enough for the store; restart 10.0.0.3:8046 next, with more.", "10.0.0.3:8046 has too little memory: the store has 3000 bytes, and this node takes 2000 (")]
    [InlineData("crowded 2 3", "warning", "The cluster can write, but 10.0.0.1:8046 must not fail: no other voter has enough memory for the store.", "Give the others more memory")]
    [InlineData("crowded 1 2, silent 3", "stopped", "Writes are unavailable: the store is full and rejects whatever enlarges it.", "Delete files")]
    [InlineData("crowded 1", "stopped", "Writes are unavailable: the store is full and rejects whatever enlarges it.", "Delete files")]
    [InlineData("crowded 1 2 3", "stopped", "Writes are unavailable: the store is full and rejects whatever enlarges it.", "Delete files")]
    [InlineData("certificate 3", "warning", "The cluster can write, and one more node may fail.", "the certificate of 10.0.0.3:8046 ends tomorrow")]
    public void Summary_ByProblem_ReportsWriteAvailabilityAndRemedy(string trouble, string standing, string sentence, string next)
    {
        ILookup<string, int> nodes = trouble.Split(", ").Select(kind => kind.Split(' ')).SelectMany(words => words.Skip(1).Select(node => (Kind: words[0], Node: int.Parse(node))))
            .ToLookup(ill => ill.Kind, ill => ill.Node);

        ClusterState state = States.Of([.. nodes["silent"]], leader: trouble == "leaderless" ? 0 : 1, change: report =>
        {
            bool Has(string kind) => nodes[kind].Any(node => States.Id(node) == report.Node);
            report.DiskFull = Has("full");
            report.Broken = Has("broken") ? "two leaders" : "";
            (report.Joined, report.Waits) = Has("waits") ? (false, "start host9") : (true, "");
            (report.StoreFull, report.MaxBytes) = (Has("crowded"), 2000);
            report.Notice.AddRange(Has("certificate") ? ["the certificate of 10.0.0.3:8046 ends tomorrow"] : []);
        });

        HealthSummary summary = HealthSummary.Of(state);
        Assert.Equal((standing, sentence), (summary.StatusName, summary.Description));
        Assert.StartsWith(next, summary.Remedy, StringComparison.Ordinal);
        Assert.Equal(next.Length == 0, summary.Remedy.Length == 0);

        // Machine-readable and human-readable output must agree.
        Assert.Equal(standing != "stopped", state.TakesWrites);
        Assert.Equal(standing != "stopped", state.Summary.Contains("quorum ok", StringComparison.Ordinal));
        using JsonDocument document = JsonDocument.Parse(StatusDocument.Of(StoreStates.Of(state)));
        Assert.Equal(standing != "stopped", document.RootElement.GetProperty("healthy").GetBoolean());
        Assert.Equal(sentence, document.RootElement.GetProperty("sentence").GetString());
    }

    [Theory]
    [InlineData(1, "good", "The cluster can write. It has one voter: writes wait while it restarts.")]
    [InlineData(2, "warning", "The cluster can write, but no node may fail: there are only 2 voters.")]
    public void Summary_FewVoters_ExplainsTheConsequence(int voters, string standing, string sentence)
    {
        int[] all = [.. Enumerable.Range(1, voters)];
        var control = new MemberFiles(States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(States.Entry)]);

        HealthSummary summary = HealthSummary.Of(ClusterState.From(control, [.. all.Select(node => States.Answers(States.Report(node, 1, all)))], States.Now));

        Assert.Equal((standing, sentence), (summary.StatusName, summary.Description));
    }

    [Fact]
    public void Summary_NodesHaveJustStarted_AdvisesWaitingFirst()
    {
        StatusReport report = States.Report(1, 0);
        report.Joined = false;

        HealthSummary summary = HealthSummary.Of(ClusterState.From(new MemberFiles(States.Now, [], []), [States.Answers(report)], States.Now));

        Assert.StartsWith("A node needs a few seconds after it starts.", summary.Remedy, StringComparison.Ordinal);
    }

    /// <summary>Machines cloned from one image share a host name, so the operator needs the address.</summary>
    [Fact]
    public void Summary_NodesShareAHostName_NamesThemByAddress()
    {
        int[] all = [1, 2, 3];
        var control = new MemberFiles(States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(node => States.Entry(node) with { HostName = "vm" })]);

        HealthSummary summary = HealthSummary.Of(ClusterState.From(control, [.. all.Select(node => node == 3 ? States.Silent(3) : States.Answers(States.Report(node, 1, all)))], States.Now));

        Assert.Contains("10.0.0.3:8046 is not responding", summary.Description, StringComparison.Ordinal);
        Assert.StartsWith("Start 10.0.0.3:8046.", summary.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void Summary_NodesHaveAnotherSecret_ReportsTheMismatchInsteadOfAnOutage()
    {
        int[] all = [1, 2, 3];
        var control = new MemberFiles(States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(States.Entry)]);

        HealthSummary summary = HealthSummary.Of(ClusterState.From(
            control, [States.Answers(States.Report(1, 1, all)), .. all[1..].Select(node => States.Silent(node, "it has another secret") with { IsRefusal = true })], States.Now));

        Assert.Equal("Writes are unavailable: 10.0.0.2:8046 and 10.0.0.3:8046 are running but reject the connection: it has another secret.", summary.Description);
        Assert.StartsWith("Give all nodes the same secret", summary.Remedy, StringComparison.Ordinal);
    }

    /// <summary>The leader's connections to the other nodes were opened before the certificate expired.</summary>
    [Fact]
    public void Summary_LeaderCertificateExpired_AdvisesReplacingIt()
    {
        int[] all = [1, 2, 3];
        var control = new MemberFiles(States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(States.Entry)]);
        NodeAnswer ended = States.Silent(1, "its certificate is not accepted here: 'db1' expired on 2026-12-25") with { IsRefusal = true };

        HealthSummary summary = HealthSummary.Of(ClusterState.From(control, [ended, .. all[1..].Select(node => States.Answers(States.Report(node, 1, all)))], States.Now, isQuorumConfirmed: true));

        Assert.StartsWith("The cluster can write, but 10.0.0.1:8046 is running but rejects the connection: its certificate", summary.Description, StringComparison.Ordinal);
        Assert.Contains("unexpired certificates from one CA. A replaced certificate reloads", summary.Remedy, StringComparison.Ordinal);
    }

    /// <summary>
    /// The nodes were started with an empty data directory and no node list, and bootstrapped their own clusters.
    /// </summary>
    [Theory]
    [InlineData("The cluster can write, but no other node may fail now: 10.0.0.3:8046 belongs to cluster c2.",
        "Stop 10.0.0.3:8046, and start it with another, empty data directory and -a 10.0.0.1:8046,10.0.0.2:8046,10.0.0.3:8046.", 3)]
    [InlineData("Writes are unavailable: 10.0.0.2:8046 and 10.0.0.3:8046 belong to cluster c2.",
        "Stop 10.0.0.2:8046 and 10.0.0.3:8046, and start them with the data directory that belongs to this cluster.", 2, 3)]
    public void Summary_AnotherClusterIsAtANodesAddress_ReportsItAndHowToRejoin(string sentence, string next, params int[] strangers)
    {
        int[] all = [1, 2, 3];
        var control = new MemberFiles(States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(States.Entry)]);

        ClusterState state = ClusterState.From(
            control, [.. all.Select(node => strangers.Contains(node) ? NodeAnswer.FromOtherCluster(States.Address(node), "c2") : States.Answers(States.Report(node, 1, all)))], States.Now);
        HealthSummary summary = HealthSummary.Of(state);

        Assert.Equal((sentence, next), (summary.Description, summary.Remedy));
        Assert.Equal(strangers.Length == 2, state.Remedy?.StartsWith(next, StringComparison.Ordinal) == true);
    }

    /// <summary>
    /// Nodes 1 and 2, or only node 2, restarted with empty disks. The web UI learns this from the membership register, and
    /// 'doozer status' by querying the nodes.
    /// </summary>
    [Theory]
    [InlineData(true, "stopped", "Writes are unavailable: the disks of 10.0.0.1:8046 and 10.0.0.2:8046 were replaced by empty ones.",
        "Start 10.0.0.1:8046 and 10.0.0.2:8046 with the old disks if they still exist; only if they are permanently lost, stop 10.0.0.3:8046, which has the data, and run 'doozerd recover' on it.", 1, 2)]
    [InlineData(false, "stopped", "Writes are unavailable: the disks of 10.0.0.1:8046 and 10.0.0.2:8046 were replaced by empty ones.",
        "Start 10.0.0.1:8046 and 10.0.0.2:8046 with the old disks if they still exist; only if they are permanently lost, stop 10.0.0.3:8046, which has the data, and run 'doozerd recover' on it.", 1, 2)]
    [InlineData(true, "warning", "The cluster can write, but no other node may fail now: the disk of 10.0.0.2:8046 was replaced by an empty one.",
        "Wait: 10.0.0.2:8046 copies the data, and gets a vote after a minute (--timeout).", 2)]
    public void Summary_DisksWereReplaced_ReportsItAndTheRemedy(bool isAsked, string standing, string sentence, string next, params int[] replaced)
    {
        int[] all = [1, 2, 3];
        var control = new MemberFiles(States.Now, [.. all.Select(node => States.Slot(node, node))], [.. all.Select(States.Entry)]);

        ClusterState state = ClusterState.From(control, [.. all.Select(node => !replaced.Contains(node) ? States.Answers(States.Report(node, 3, all)) : isAsked ? New(node) : States.Silent(node) with { IsReplaced = true })], States.Now);
        HealthSummary summary = HealthSummary.Of(state);

        Assert.Equal((standing, sentence, next), (summary.StatusName, summary.Description, summary.Remedy));
        const string Recovery = "doozerd recover -l 10.0.0.3:8046 -a 10.0.0.1:8046,10.0.0.2:8046,10.0.0.3:8046";
        Assert.Equal(standing == "stopped", state.Remedy?.Contains(Recovery, StringComparison.Ordinal) == true);
        Assert.Equal(standing == "stopped", state.Remedy?.Contains("damaged-copy", StringComparison.Ordinal) == true);

        static NodeAnswer New(int node)
        {
            StatusReport report = States.Report(node, 0);
            (report.Node, report.Joined, report.Waits) = ($"NEW{node}", false, "start others");
            return States.Answers(report);
        }
    }

    [Theory]
    [InlineData("", "", "", null)]
    [InlineData("a b", "", "c", null)]
    [InlineData("c", "", "a b", "2 of the 3 nodes that keep the list of members must run, and there is no answer from a and b; start 1 of them. "
        + "Only if too many of their disks are permanently lost, stop c, which has the data, and run 'doozerd recover' on it")]
    [InlineData("c", "a b", "", "the disks of a and b were replaced by empty ones, and the data of most of the 3 nodes is needed. "
        + "Start a and b with the old disks if they still exist; only if they are permanently lost, stop c, which has the data, and run 'doozerd recover' on it")]
    [InlineData("c", "a", "b", "2 of the 3 nodes that keep the list of members must run, the disk of a was replaced by an empty one, and there is no answer from b; start it. "
        + "Only if too many of their disks are permanently lost, stop c, which has the data, and run 'doozerd recover' on it")]
    [InlineData("", "a b", "c", "the disks of a and b were replaced by empty ones, there is no answer from c, and the data of most of the 3 nodes is needed. "
        + "Start a and b with the old disks if they still exist; only if they are permanently lost, stop a node that has its data, and run 'doozerd recover' on it")]
    public void Wait_ForAMajority_NamesMissingNodesAndRemedies(string here, string replaced, string silent, string? expected) =>
        Assert.Equal(expected, LostDisks.Explain(Names(here), Names(replaced), Names(silent)));

    private static string[] Names(string text) => text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
}
