using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class RegisterPlanTests
{
    [Theory]
    [InlineData("ABC", "A", "", "A", null, "ABC")]
    [InlineData("AB", "A", "", "A", null, "")]
    [InlineData("A", "A", "", "AXY", null, "")]
    [InlineData("AB", "B", "", "A", null, "AB B")]
    [InlineData("ABCDE", "CDE", "B", "ABC", null, "ABCD ACD ACDE CDE")]
    [InlineData("ABCDE", "CDE", "D", "ABC", null, "ABCE BCE")]
    [InlineData("ABCDE", "ABC", "", "ABC", 5, "ABCD ABCDE")]
    [InlineData("ABCD", "ABC", "", "ABC", 5, "")]
    [InlineData("ABC", "ABC", "", "A", 1, "")]
    public void NextStep_UntilNoneIsLeft_AddsOnlyRunningNodesAndRemovesStoppedOnesFirst(
        string members, string voters, string stopped, string before, int? count, string expected) =>
        Assert.Equal(expected, Steps(members, voters, stopped, before, count));

    [Theory]
    [InlineData("A", "BCDE", "", "A", null, "")]
    [InlineData("A", "CDE", "", "A", null, "ABC")]
    [InlineData("A", "ABCDE", "", "A", null, "ABC")]
    [InlineData("ABC", "DE", "", "ABC", 5, "")]
    [InlineData("A", "DE", "B", "ABC", 3, "")]
    [InlineData("ABC", "BDE", "A", "A", 1, "AC C")]
    public void NextStep_InMemoryNodes_NeverDisplaceOrOutnumberDisks(
        string voters, string inMemory, string stopped, string before, int? count, string expected) =>
        Assert.Equal(expected, Steps("ABCDE", voters, stopped, before, count, inMemory));

    [Theory]
    [InlineData(true, "", "ABCD ACD")]
    [InlineData(false, "", "")]
    [InlineData(false, "ABCD", "ABCD ACD")]
    public void NextStep_StoppedAcceptor_StaysIfItIsDurableAndNoVoterTimesOut(bool hasTimeout, string inMemory, string expected) =>
        Assert.Equal(expected, Steps("ABCD", "A", stopped: "B", before: "ABC", count: 3, inMemory, hasTimeout));

    private static string Steps(
        string members, string voters, string stopped, string before, int? count, string inMemory = "", bool hasTimeout = true)
    {
        var store = NewMachine();
        foreach (var node in members)
        {
            store.Apply(Set($"/ctl/node/{node}/addr"), Set($"/ctl/node/{node}/register", $"{node}:1"));
        }

        store.Apply([.. inMemory.Select(node => Set($"/ctl/node/{node}/in-memory", "true"))]);
        store.Apply([.. voters.Select((node, slot) => Set($"/ctl/cal/{slot}", $"{node}"))]);
        IReadOnlyList<(string Id, string Address)> acceptors = [.. before.Select(node => ($"{node}", $"{node}:1"))];
        var steps = new List<string>();

        while (steps.Count < 10 && Plan().NextStep(voterCount: 3, count) is { } next)
        {
            acceptors = next;
            steps.Add(string.Concat(next.Select(peer => peer.Id).Order(StringComparer.Ordinal)));
        }

        return string.Join(' ', steps);

        RegisterPlan Plan() => new(store.Current, acceptors, node => node.Value != stopped) { HasVoterTimeout = hasTimeout };
    }
}
