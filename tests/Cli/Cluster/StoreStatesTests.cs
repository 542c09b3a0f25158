using System.Text.Json;
using Doozer.Cli.Cluster;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Tests the status of embedded silos with several stores, and the selection of a store.</summary>
public sealed class StoreStatesTests
{
    [Theory]
    [InlineData(new int[0], true, true, "3 of 3 voters reachable, leader NODE1, quorum ok")]
    [InlineData(new[] { 2 }, true, false, "but no other voter may fail now: NODE2 is unreachable (store prices)")]
    [InlineData(new[] { 2, 3 }, false, false, "NO QUORUM: 1 of 3 voters reachable (store prices)")]
    public void Status_AnotherStoreIsWorse_ReportsThatStore(int[] silent, bool healthy, bool mayFail, string summary)
    {
        var stores = new StoreStates([new("default", States.Of()), new("prices", States.Of(silent))]);

        using var document = JsonDocument.Parse(StatusDocument.Of(stores));

        Assert.Equal(healthy, document.RootElement.GetProperty("healthy").GetBoolean());
        Assert.Equal(mayFail, document.RootElement.GetProperty("voterMayFail").GetBoolean());
        Assert.Equal(mayFail, document.RootElement.GetProperty("stores")[1].GetProperty("voterMayFail").GetBoolean());
        Assert.EndsWith(summary, stores.Summary, StringComparison.Ordinal);
        Assert.Contains($"\n{stores.Summary}\n", StatusText.Of(stores), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, ", but the state of store prices is unknown: hidden")]
    [InlineData(false, "UNKNOWN: hidden (store prices)")]
    public void Status_AnotherStoreIsUnknown_NeverAllowsAVoterToStop(bool isForbidden, string summary)
    {
        var stores = new StoreStates([new("default", States.Of()), new("prices", null, "hidden") { IsForbidden = isForbidden }]);

        Assert.Null(stores.Reserve.MayFail);
        Assert.Equal(isForbidden, stores.TakesWrites);
        Assert.EndsWith(summary, stores.Summary, StringComparison.Ordinal);
    }

    [Fact]
    public void Status_AnotherStoreHasANotice_PrintsItBeforeTheSummaryAndWarns()
    {
        ClusterState prices = States.Of(change: report => report.Journal = report.Node == States.Id(1) ? "sqlite" : "memory");
        var stores = new StoreStates([new("default", States.Of()), new("prices", prices)]);

        string text = StatusText.Of(stores);

        Assert.Contains("\nStore prices: The quorum depends on in-memory voters", text, StringComparison.Ordinal);
        Assert.EndsWith("\n3 of 3 voters reachable, leader NODE1, quorum ok\n", text, StringComparison.Ordinal);
        using var document = JsonDocument.Parse(StatusDocument.Of(stores));
        Assert.Equal("warning", document.RootElement.GetProperty("standing").GetString());
        Assert.Equal(1, document.RootElement.GetProperty("notices").GetArrayLength());
    }

    [Theory]
    [InlineData(new[] { 4 }, true)]
    [InlineData(new[] { 2, 3, 4 }, false)]
    public void Status_TwoNodesLead_FailsOnlyIfTheyShareNoVoter(int[] voters, bool isSplit)
    {
        StatusReport[] reports = [.. Enumerable.Range(1, 3).Select(node => States.Report(node, 1, 1, 2, 3)), States.Report(4, 4, voters)];
        ClusterState prices = ClusterState.From(MemberFiles.None, [.. reports.Select(States.Answers)], States.Now);
        var stores = new StoreStates([new("default", States.Of()), new("prices", prices)]);

        Assert.Equal(isSplit, !stores.TakesWrites);
        Assert.Equal(
            isSplit,
            stores.Summary == "SPLIT BRAIN: 10.0.0.1:8046 and 10.0.0.4:8046 lead separate copies of the store (store prices)");
    }

    [Fact]
    public void Status_QuorumIsLost_NamesEachStoresBestSurvivorAndNotItsLongestLog()
    {
        var stores = new StoreStates([new("default", WithMostDecisions(3)), new("prices", WithMostDecisions(4))]);

        string text = StatusText.Of(stores);

        Assert.Contains("The best survivor of store default is 10.0.0.3:8046.\n", text, StringComparison.Ordinal);
        Assert.Contains("The best survivor of store prices is 10.0.0.4:8046.\n", text, StringComparison.Ordinal);
        Assert.Contains("every other surviving data directory, each with --survivor", text, StringComparison.Ordinal);
        Assert.Matches(@"\n    doozerd recover -l 10\.0\.0\.3:8046 -a \S+\n$", text);

        static ClusterState WithMostDecisions(int best) => States.Of([1, 2], four: true, change: report =>
            (report.AppliedSlot, report.AcceptedSlot) = report.Node == States.Id(best) ? (910, 910) : (900, 950));
    }

    [Theory]
    [InlineData("R1 R2 R3", true)]
    [InlineData("R1 R2 LOST", false)]
    [InlineData("R1", false)]
    [InlineData("", true)]
    public void Reserve_OfEmbeddedSilos_NeedsASpareAcceptorOfTheRegister(string acceptors, bool mayFail)
    {
        int[] all = [1, 2, 3];
        var members = new MemberFiles(
            States.Now,
            [.. all.Select(node => States.Slot(node - 1, node))],
            [.. all.Select(node => States.Entry(node) with { EmbeddedAs = $"R{node}" })]);
        List<StatusReport> reports = [.. all.Select(node => States.Report(node, 1, all))];
        reports.ForEach(report => report.Register.AddRange(acceptors.Split(' ', StringSplitOptions.RemoveEmptyEntries)));

        ClusterState state = ClusterState.From(members, reports.ConvertAll(States.Answers), States.Now);

        Assert.Equal(mayFail, state.Reserve.MayFail);
    }

    [Fact]
    public async Task Put_NodeCannotSelectAStore_SendsNoWrite()
    {
        var verbs = new List<int>();
        await using var peer = ScriptedPeer.Answering(request =>
        {
            verbs.Add(request.Verb);
            return new Response { Rev = 7 };
        });

        CommandResult other = await CommandRun.OfAsync("-a", peer.Uri, "--store", "prices", "set", "/a", "0", "x");

        Assert.Equal(2, other.ExitCode);
        Assert.Contains("does not serve the store 'prices'", other.Error, StringComparison.Ordinal);
        Assert.Empty(verbs);
        Assert.Equal(0, (await CommandRun.OfAsync("-a", peer.Uri, "--store", "default", "set", "/a", "0", "x")).ExitCode);
        Assert.Equal([DoozerVerb.Set], verbs);
    }

    [Theory]
    [InlineData("bad store", "--store", "", "rev")]
    [InlineData("bad store", "--store", "a/b", "rev")]
    [InlineData("apply to one store", "--store", "prices", "backup", "--all", "-")]
    [InlineData("apply to one store", "-r", "7", "backup", "--all", "-")]
    [InlineData("only in the default store", "--store", "prices", "access")]
    public async Task Store_InvalidUse_IsAUsageError(string expected, params string[] arguments)
    {
        CommandResult result = await CommandRun.OfAsync(arguments);

        Assert.Equal(2, result.ExitCode);
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
    }
}
