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
        string members, string voters, string stopped, string before, int? count, string expected)
    {
        var store = NewMachine();
        foreach (var node in members)
        {
            store.Apply(Set($"/ctl/node/{node}/addr"), Set($"/ctl/node/{node}/register", $"{node}:1"));
        }

        store.Apply([.. voters.Select((node, slot) => Set($"/ctl/cal/{slot}", $"{node}"))]);
        IReadOnlyList<(string Id, string Address)> acceptors = [.. before.Select(node => ($"{node}", $"{node}:1"))];
        var steps = new List<string>();

        while (steps.Count < 10 && Plan().NextStep(voterCount: 3, count) is { } next)
        {
            acceptors = next;
            steps.Add(string.Concat(next.Select(peer => peer.Id).Order(StringComparer.Ordinal)));
        }

        Assert.Equal(expected, string.Join(' ', steps));

        RegisterPlan Plan() => new(store.Current, acceptors, node => node.Value != stopped);
    }
}
