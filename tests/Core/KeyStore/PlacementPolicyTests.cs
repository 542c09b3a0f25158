using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class PlacementPolicyTests
{
    private static readonly string[] Stores = [.. Enumerable.Range(0, 20).Select(number => $"s{number:00}")];
    private static readonly NodeId A = NodeId.Parse("A"), B = NodeId.Parse("B"), C = NodeId.Parse("C");

    [Theory]
    [InlineData(5)]
    [InlineData(20)]
    public void BalancedPolicy_OnAnyFiveNodes_SpreadsVotesAndLeadersEvenly(int storeCount)
    {
        var share = storeCount / 5;
        var random = new DeterministicRandom(1);
        for (var run = 0; run < 500; run++)
        {
            var nodes = Enumerable.Range(0, 5)
                .Select(_ => new PlacementNode(NodeId.Parse($"N{random.Next()}"), "", "host")).ToList();

            var placements = new BalancedPlacementPolicy().Place(new(Stores[..storeCount], nodes, 3));

            Assert.All(nodes, node => Assert.Equal(3 * share, placements.Count(store => store.Acceptors.Contains(node.Id))));
            Assert.All(nodes, node => Assert.Equal(share, placements.Count(store => store.Leader == node.Id)));
        }
    }

    [Theory]
    [InlineData(10, 5)]
    [InlineData(20, 10)]
    [InlineData(100, 30)]
    public void BalancedPolicy_NodeJoins_MovesAtMostTwiceItsShare(int storeCount, int nodeCount)
    {
        var random = new DeterministicRandom(1);
        string[] stores = [.. Enumerable.Range(0, storeCount).Select(number => $"s{number:000}")];

        var moved = Enumerable.Range(0, 10).Average(_ =>
        {
            var nodes = Enumerable.Range(0, nodeCount + 1)
                .Select(_ => new PlacementNode(NodeId.Parse($"N{random.Next()}"), "", "")).ToList();
            return Place(nodes).Zip(Place(nodes[1..]), (after, before) => after.Acceptors.Except(before.Acceptors).Count()).Sum();
        });

        Assert.InRange(moved / (3.0 * storeCount / (nodeCount + 1)), 0.8, 2);

        IReadOnlyList<StorePlacement> Place(List<PlacementNode> nodes) =>
            new BalancedPlacementPolicy().Place(new(stores, [.. nodes.OrderBy(node => node.Id)], 3));
    }

    [Theory]
    [InlineData("a a a b c", "1 2 3 4 5", 3, 3)]
    [InlineData("a a a a a", "1 1 1 2 3", 1, 3)]
    [InlineData("a a b b c", "1 2 1 2 1", 3, 2)]
    public void BalancedPolicy_UnevenFailureDomains_PrefersZonesThenHostsToLoad(
        string zones, string hosts, int zoneCount, int hostCount)
    {
        var nodes = zones.Split(' ').Zip(hosts.Split(' '))
            .Select((domains, index) => new PlacementNode(NodeId.Parse($"N{index}"), domains.First, domains.Second)).ToList();

        var placements = new BalancedPlacementPolicy().Place(new(Stores, nodes, 3));

        Assert.All(placements.Select(store => nodes.FindAll(node => store.Acceptors.Contains(node.Id))), acceptors =>
            Assert.Equal(
                (zoneCount, hostCount),
                (acceptors.CountBy(node => node.Zone).Count(), acceptors.CountBy(node => node.Host).Count())));
    }

    [Fact]
    public void Create_OneStore_HasAPlacementOnlyWithACustomPolicy()
    {
        Assert.Null(ClusterPlacement.Create(new BalancedPlacementPolicy(), ["default", "default"]));
        Assert.NotNull(ClusterPlacement.Create(new CustomPolicy(() => []), ["default"]));
    }

    [Fact]
    public void Fingerprint_StoresOrPolicyDiffer_DiffersButIgnoresOrder()
    {
        Assert.Equal(Of(new BalancedPlacementPolicy(), "a", "b"), Of(new BalancedPlacementPolicy(), "b", "a"));
        Assert.NotEqual(Of(new BalancedPlacementPolicy(), "a", "b"), Of(new BalancedPlacementPolicy(), "a", "c"));
        Assert.NotEqual(Of(new BalancedPlacementPolicy(), "a", "b"), Of(new CustomPolicy(() => []), "a", "b"));

        static string Of(IQuorumPlacementPolicy policy, params string[] stores) =>
            ClusterPlacement.Create(policy, stores)!.Fingerprint;
    }

    [Fact]
    public void FindTarget_ValidCustomPolicy_ReturnsItsChoice()
    {
        var target = FindTarget(() => [new([C, B], C)], out var pause);

        Assert.Null(pause);
        Assert.Equal([B, C], target!.Voters.Order());
        Assert.Equal(C, target.Leader);
    }

    [Fact]
    public void FindTarget_FaultyCustomPolicy_PausesAndNamesTheProblem()
    {
        var calls = 0;
        (Func<IReadOnlyList<StorePlacement>> Place, string Problem)[] cases =
        [
            (() => null!, "0 placements for 1 stores"),
            (() => [new([A, B], A), new([A, B], A)], "2 placements for 1 stores"),
            (() => [null!], "0 acceptors instead of 2"),
            (() => [new([A], A)], "1 acceptors instead of 2"),
            (() => [new([A, A], A)], "the same acceptor twice"),
            (() => [new([A, NodeId.Parse("X")], A)], "not a node of the request"),
            (() => [new([A, B], C)], "not one of its acceptors"),
            (() => [new([A, B], calls++ % 2 == 0 ? A : B)], "differently for the same request"),
            (() => throw new FormatException("no such rack"), "'custom' failed: no such rack"),
        ];

        Assert.All(cases, faulty =>
        {
            Assert.Null(FindTarget(faulty.Place, out var pause));
            Assert.Contains(faulty.Problem, pause, StringComparison.Ordinal);
        });
    }

    private static PlacementTarget? FindTarget(Func<IReadOnlyList<StorePlacement>> place, out string? pause)
    {
        var placement = ClusterPlacement.Create(new CustomPolicy(place), ["default"])!;
        var store = NewMachine();
        foreach (var node in new[] { A, B, C })
        {
            store.Apply(
                ControlFiles.RecordFormat(node),
                Set($"/ctl/node/{node}/addr"),
                Set($"/ctl/node/{node}/quorum-placement", placement.Fingerprint));
        }

        store.Apply(Set("/ctl/cal/0", "A"), Set("/ctl/cal/1", "B"));
        return placement.FindTarget("default", store.Current, out pause);
    }

    private sealed class CustomPolicy(Func<IReadOnlyList<StorePlacement>> place) : IQuorumPlacementPolicy
    {
        public string Name => "custom";

        public IReadOnlyList<StorePlacement> Place(PlacementRequest request) => place();
    }
}
