using Xunit.Abstractions;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>
/// Checks the invariants of cluster identity against the shipping rules. It adds one or two faults or operator mistakes.
/// <list type="number">
/// <item>A minority never stops a running majority, except by a recovery confirmed while that majority was unreachable.</item>
/// <item>Two clusters that reach each other do not both keep serving.</item>
/// <item>A node that stops keeps its data and reports that it may hold acknowledged writes.</item>
/// <item>After the faults, a cluster is left, and the printed remedy leads every node into it.</item>
/// <item>The documented procedures end in a serving cluster, in every order.</item>
/// </list>
/// </summary>
public sealed class IdentityExplorationTests(ITestOutputHelper output)
{
    /// <summary>What happened before the exploration begins. Earlier disks remain as spares.</summary>
    public enum Past
    {
        Nothing,
        Bootstrap,
        Restore,
        Recovery,
        EveryDiskReplaced,
        BootstrapAfterRestore,
    }

    public static TheoryData<int, int, Past> Starts
    {
        get
        {
            var starts = new TheoryData<int, int, Past>();
            foreach (var past in Enum.GetValues<Past>())
            {
                starts.Add(3, 3, past);

                // With a single voter, no majority can be lost or moved.
                if (past is not (Past.Recovery or Past.EveryDiskReplaced))
                {
                    starts.Add(2, 1, past);
                    starts.Add(3, 1, past);
                }
            }

            return starts;
        }
    }

    [Theory]
    [MemberData(nameof(Starts))]
    [Trait(Tier.Name, Tier.Ci)]
    public void Rules_AnyFaultOrMistake_KeepTheInvariants(int size, int voters, Past past) => Explore(size, voters, past, 1);

    [Theory]
    [MemberData(nameof(Starts))]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Rules_AnyTwoFaultsOrMistakes_KeepTheInvariants(int size, int voters, Past past) => Explore(size, voters, past, 2);

    [Theory]
    [InlineData(InjectedBug.UnjoinedRestoreFences, 3, 3, Past.Restore, "invariant 1")]
    [InlineData(InjectedBug.RecoveryTrustsItsData, 3, 3, Past.EveryDiskReplaced, "invariant 1")]
    [InlineData(InjectedBug.VotersCountAsMembers, 2, 1, Past.Bootstrap, "invariant 2")]
    [InlineData(InjectedBug.VotersCountAsMembers, 3, 1, Past.Bootstrap, "invariant 2")]
    public void Rules_WithAnInjectedBug_ViolateAnInvariant(InjectedBug bug, int size, int voters, Past past, string expected) =>
        Assert.StartsWith(
            expected, new Explorer(bug).Explore(Start(size, voters, past) with { Budget = 1 }), StringComparison.Ordinal);

    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 1)]
    [InlineData(3, 3)]
    public void BootstrapAndRestore_InAnyOrder_EndInOneServingCluster(int size, int voters)
    {
        var emptied = EmptyAll(Start(size, voters, Past.Bootstrap));

        AssertEndsHealthy(emptied);
        Assert.All(emptied.All, index => AssertEndsHealthy(new NodeModel(InjectedBug.None).Restore(emptied, index)));
    }

    [Fact]
    public void RecoveryAndNodeReplacement_InAnyOrder_EndInOneServingCluster()
    {
        var stopped = StopAll(Start(3, 3, Past.Bootstrap));

        Assert.All(stopped.All, index => AssertEndsHealthy(stopped.ReplaceDisk(index)));
        Assert.All(stopped.All, index => AssertEndsHealthy(Recover(stopped, index)));
    }

    private void Explore(int size, int voters, Past past, int faults)
    {
        var explorer = new Explorer();

        // Three empty nodes have by far the most states, because any of them may create the first cluster.
        var budget = size == 3 && past == Past.Nothing ? faults - 1 : faults;

        var violation = explorer.Explore(Start(size, voters, past) with { Budget = budget });

        output.WriteLine($"{explorer.States} states");
        Assert.True(violation is null, violation);
        Assert.All(explorer.Nodes.Stops, stop => Assert.Matches(
            "keeps its data.*acknowledged writes",
            IdentityMessages.Describe(new(stop.Outcome, stop.Reason), "own", "other", "peer")));
    }

    private static void AssertEndsHealthy(World start)
    {
        var explorer = new Explorer();
        Assert.Null(explorer.Explore(start, world =>
            world.All.Where(index => world[index].Phase == Phase.Down).Select(index => world.With(index, Phase.Starting))));
        var ends = explorer.Settled.FindAll(world => world.All.All(index => world[index].Phase != Phase.Down));
        Assert.NotEmpty(ends);
        Assert.All(ends, world => Assert.True(Explorer.IsHealthy(world)));
    }

    private static World Start(int size, int voters, Past past)
    {
        var explorer = new Explorer();
        World Restore(World world) => explorer.StartAll(explorer.Nodes.Restore(EmptyAll(world), 0));

        var empty = new World(size, voters, 0) { A = new(new(1)), B = new(new(2)), C = new(new(4)) };
        var first = explorer.StartAll(empty);
        var start = past switch
        {
            Past.Nothing => empty,
            Past.Bootstrap => first,
            Past.Restore => Restore(first),
            Past.Recovery => explorer.StartAll(Recover(StopAll(first), 0)),
            Past.EveryDiskReplaced => first.All.Aggregate(first, (world, index) => explorer.StartAll(world.ReplaceDisk(index))),
            _ => explorer.StartAll(EmptyAll(Restore(first))),
        };
        Assert.True(past == Past.Nothing || Explorer.IsHealthy(start));
        return start;
    }

    private static World StopAll(World world) => world.All.Aggregate(world, (next, index) => next.With(index, Phase.Down));

    private static World EmptyAll(World world) => world.All.Aggregate(world, (next, index) => next.ReplaceDisk(index));

    private static World Recover(World world, int survivor) => new NodeModel(InjectedBug.None).Recover(
        world.All.Where(index => index != survivor).Aggregate(world, (next, index) => next.ReplaceDisk(index)), survivor);
}
