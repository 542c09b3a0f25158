using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class QuorumPlannerTests
{
    /// <summary>
    /// Moves are planned one at a time, each from the current state. They must terminate and improve the placement.
    /// </summary>
    [Fact]
    public void FindMove_AnyZonesAndHosts_EndsWithNoZoneThatHasTwoMoreVotersThanItMust()
    {
        for (var seed = 1UL; seed <= 400; seed++)
        {
            var random = new DeterministicRandom(seed);
            var nodes = Enumerable.Range(0, 4 + Draw(9)).Select(i => NodeId.Parse($"N{i}")).ToList();
            var zones = nodes.ToDictionary(node => node, _ => Draw(4));
            var store = NewMachine();
            store.Apply([.. nodes.Select(node => Set($"/ctl/node/{node}/zone", $"z{zones[node]}")), .. nodes.Select(node => Set($"/ctl/node/{node}/hostname", $"h{Draw(6)}"))]);
            var voters = nodes.Take(Math.Min(3 + (2 * Draw(2)), nodes.Count - 1)).ToList();
            var (leader, count) = (voters[0], voters.Count);
            var seen = new HashSet<string>();
            while (true)
            {
                Assert.True(seen.Add(string.Join(' ', voters.Order())), $"seed {seed}: a move was reversed");
                var spare = nodes.Except(voters).ToList();
                if (new QuorumPlanner(store.Current).FindMove(voters, voters[1..], spare) is not var (from, to))
                {
                    Assert.All(spare, node => Assert.True(
                        voters.Max(voter => VotersIn(zones[voter])) < VotersIn(zones[node]) + 2, $"seed {seed}: {node}'s zone has too few votes"));
                    break;
                }

                Assert.True(voters.Remove(from) && spare.Contains(to), $"seed {seed}: {from} has no vote, or {to} has one");
                voters.Add(to);
                Assert.Equal((leader, count), (voters[0], voters.Distinct().Count()));
            }

            int Draw(int count) => (int)random.Between(0, count - 1);

            int VotersIn(int zone) => voters.Count(voter => zones[voter] == zone);
        }
    }

    [Theory]
    [InlineData("a a b", "-", "")]      // it may be in any zone
    [InlineData("a a b", "b", "")]      // no better
    [InlineData("a a b", "c", "N1>N3")]
    [InlineData("a b b", "b", "")]
    [InlineData("- - -", "a", "")]
    [InlineData("a b c", "d", "")]
    public void FindMove_OfThreeVotersAndACandidate_MovesOnlyToImprovePlacement(string voters, string candidate, string expected)
    {
        var store = NewMachine();
        string[] zones = [.. voters.Split(' '), candidate];
        store.Apply([.. zones.Select((zone, i) => Set($"/ctl/node/N{i}/zone", zone == "-" ? "" : zone))]);
        var nodes = zones.Select((_, i) => NodeId.Parse($"N{i}")).ToList();

        var move = new QuorumPlanner(store.Current).FindMove(nodes[..3], nodes[1..3], nodes[3..]);

        Assert.Equal(expected, move is var (from, to) ? $"{from}>{to}" : "");
    }
}
