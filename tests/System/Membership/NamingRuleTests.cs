using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.SystemTests;

/// <summary>
/// Explores every interleaving of three nodes that try to bootstrap a cluster of the same name. Each may crash and restart at any
/// step, and an operator who considers the first node lost repeatedly deletes its file.
/// </summary>
public sealed class NamingRuleTests
{
    private const int Nodes = 3;

    private enum At
    {
        ListsAddresses,
        ReadsFirst,
        Acts,
        WaitsForAddress,
        WaitsForFirst,
        HasFounded,
    }

    [Fact]
    public void Names_InEveryInterleavingWithCrashes_BootstrapExactlyOneCluster()
    {
        var begin = new World(0, -1, default, default, default);
        var before = new Dictionary<World, List<World>> { [begin] = [] };
        var open = new Stack<World>([begin]);
        while (open.TryPop(out var world))
        {
            var undisturbed = Enumerable.Range(0, Nodes).Select(node => Step(world, node)).ToList();
            var deaths = Enumerable.Range(0, Nodes).Where(node => world[node].At != At.HasFounded).Select(node => world.With(node, default));
            foreach (var next in undisturbed.Concat(deaths).Append(world with { First = -1 }))
            {
                if (!before.TryGetValue(next, out var ways))
                {
                    Assert.True(Enumerable.Range(0, Nodes).Count(node => next[node].At == At.HasFounded) < 2, $"two clusters: {world}, then {next}");
                    before.Add(next, ways = []);
                    open.Push(next);
                }

                if (undisturbed.Contains(next))
                {
                    ways.Add(world);
                }
            }
        }

        // From every state, one node bootstraps if no further faults occur.
        var ends = new Stack<World>(before.Keys.Where(world => Enumerable.Range(0, Nodes).Any(node => world[node].At == At.HasFounded)));
        var well = ends.ToHashSet();
        while (ends.TryPop(out var world))
        {
            foreach (var earlier in before[world].Where(well.Add))
            {
                ends.Push(earlier);
            }
        }

        Assert.True(before.Count > 1000);
        Assert.Empty(before.Keys.Except(well));
    }

    /// <summary>Models <c>NameService</c>, one request to the boot cluster at a time.</summary>
    private static World Step(World world, int self)
    {
        var node = world[self];
        switch (node.At)
        {
            case At.ListsAddresses:
                return world.With(self, new(At.ReadsFirst, world.Published, default));
            case At.ReadsFirst:
                var seen = Enumerable.Range(0, Nodes).Where(other => (node.Seen & (1 << other)) != 0).Select(other => $"{other}").ToList();
                return world.With(self, new(At.Acts, 0, IdentityRules.ClaimName($"{self}", seen, world.First < 0 ? null : $"{world.First}")));
            case At.Acts:
                var next = world.With(self, new(node.Step switch { NamingStep.Bootstrap => At.HasFounded, NamingStep.Join => At.WaitsForAddress, _ => At.ListsAddresses }, 0, default));
                return node.Step switch
                {
                    NamingStep.TakeName => next with { First = world.First < 0 ? self : world.First },
                    NamingStep.Publish => next with { Published = world.Published | (1 << self) },
                    NamingStep.Withdraw => next with { Published = world.Published & ~(1 << self) },
                    _ => next,
                };
            case At.WaitsForAddress:
                return world.Published == 0 ? world.With(self, new(At.WaitsForFirst, 0, default)) : world;
            case At.WaitsForFirst:
                return world.With(self, new(world.First < 0 || world.First == self ? At.ListsAddresses : At.WaitsForAddress, 0, default));
            default:
                return world;
        }
    }

    private readonly record struct Node(At At, int Seen, NamingStep Step);

    /// <summary>The boot cluster's two entries and the state of each node.</summary>
    private sealed record World(int Published, int First, Node One, Node Two, Node Three)
    {
        public Node this[int node] => node switch { 0 => One, 1 => Two, _ => Three };

        public World With(int node, Node changed) => node switch { 0 => this with { One = changed }, 1 => this with { Two = changed }, _ => this with { Three = changed } };
    }
}
