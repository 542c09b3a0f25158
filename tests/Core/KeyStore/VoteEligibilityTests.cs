using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>A leads nodes A to E for longer than the voter timeout. A dot is an empty slot.</summary>
public sealed class VoteEligibilityTests
{
    private static readonly VoterOptions Options = new() { SilenceMs = 2_000, SteadyMs = 100 };
    private readonly StateMachine _store = NewMachine();

    [Theory]
    [InlineData("A", "BCDE", "", "A")]
    [InlineData("A", "BCD", "", "AEB")]
    [InlineData("AB", "CDE", "", "ABC")]
    [InlineData("A..", "CDE", "", "A")]
    [InlineData("A", "BC", "", "ADE")]
    [InlineData("AB.", "CDE", "", "AB")]
    [InlineData("ABC", "DE", "C", "ABC")]
    [InlineData("ABC", "D", "C", "ABE")]
    [InlineData("ABCDE", "DE", "BC", "ABCDE")]
    public void Plan_StoreWithDisks_KeepsItsDurableVotesAndTheirQuorum(string slots, string inMemory, string down, string expected)
    {
        Register(slots, inMemory);

        Run(Options, down);

        Assert.Equal(expected, Voters());
    }

    [Theory]
    [InlineData("A", "ABCDE", "", "", "ABC")]
    [InlineData("ABC", "ABCDE", "C", "", "ABD")]
    [InlineData("ABC", "CDE", "C", "", "ABD")]
    [InlineData("ABC", "ADE", "C", "BC", "ABD")]
    public void Plan_VoteIsNotKnownToBeDurable_MayGoToAnInMemoryNode(
        string slots, string inMemory, string down, string older, string expected)
    {
        Register(slots, inMemory, older);

        Run(Options, down);

        Assert.Equal(expected, Voters());
    }

    [Theory]
    [InlineData("D", "ABC")]
    [InlineData("C", "ABD")]
    public void Plan_OlderVoterAmongDisks_IsReplacedFromMemoryOnlyAtItsAddress(string addressOfD, string expected)
    {
        Register("ABC", inMemory: "DE", older: "C");
        _store.Apply(Set("/ctl/node/D/addr", addressOfD));

        Run(Options, down: "C");

        Assert.Equal(expected, Voters());
    }

    [Fact]
    public void Plan_InMemoryNodeTakesTheAddressOfADurableVoter_MovesNoVote()
    {
        Register("ABC", inMemory: "DE");
        _store.Apply(Set("/ctl/node/D/addr", "C"));

        Run(Options, down: "C");

        Assert.Equal("ABC", Voters());
    }

    [Theory]
    [InlineData("A", "", "ABC")]
    [InlineData("AB.", "C", "ABD")]
    [InlineData("ABC", "C", "ABC")]
    public void Plan_WithoutAVoterTimeout_FillsSlotsButReplacesNoVoter(string slots, string down, string expected)
    {
        Register(slots, inMemory: "");

        Run(Options with { SilenceMs = 0 }, down);

        Assert.Equal(expected, Voters());
    }

    [Fact]
    public void Plan_VoterStoppedGracefullyAndHasNoSuccessor_StillBalancesLeaders()
    {
        string[] stores = ["one", "two", "three", "four"];
        var placement = ClusterPlacement.Create(new BalancedPlacementPolicy(), stores)!;
        Register("ABC", inMemory: "");
        _store.Apply([.. "AB".Select(node => Set($"/ctl/node/{node}/{PlacementFiles.Fingerprint}", placement.Fingerprint))]);
        _store.Apply(Set("/ctl/node/C/leaving", "approved"));

        var successors = stores.Select(store => Run(Options with { Placement = placement, Store = store }, "CDE").Successor);

        Assert.Contains(Node('B'), successors);
    }

    [Theory]
    [InlineData("CE", false, "ABD")]
    [InlineData("CE", true, "C")]
    [InlineData("CD", false, "ABE")]
    public void Plan_RolloutReachesAThirdDisk_MovesTheInMemoryVoteUnlessItIsPinned(string inMemory, bool isPinned, string expected)
    {
        var placement = ClusterPlacement.Create(new BalancedPlacementPolicy(), ["default", "state"])!;
        Register("ABC", inMemory);
        _store.Apply([.. "ABCDE".Select(node => Set($"/ctl/node/{node}/{PlacementFiles.Fingerprint}", placement.Fingerprint))]);
        if (isPinned)
        {
            _store.Apply(Set("/ctl/pinned/2", "C"));
        }

        Run(Options with { Placement = placement, Store = "state" }, down: "");

        Assert.EndsWith(expected, Voters(), StringComparison.Ordinal);
    }

    private static NodeId Node(char name) => NodeId.Parse($"{name}");

    private void Register(string slots, string inMemory, string older = "")
    {
        _store.Apply([.. "ABCDE".Except(older).Select(node => ControlFiles.RecordFormat(Node(node)))]);
        _store.Apply([.. older.Union("ABCDE").Select(node => Set($"/ctl/node/{node}/addr", $"{node}"))]);
        _store.Apply([.. inMemory.Select(node => Set($"/ctl/node/{node}/in-memory", "true"))]);
        _store.Apply([.. slots.Select((node, slot) => Set($"/ctl/cal/{slot}", $"{node}".Trim('.')))]);
    }

    private VoterReconciler Run(VoterOptions options, string down)
    {
        var reconciler = new VoterReconciler(options, new ConsensusTimes());
        reconciler.Begin(0);
        for (var nowMs = 0; nowMs < 5_000; nowMs += 250)
        {
            foreach (var node in "BCDE".Except(down))
            {
                reconciler.OnReply(Node(node), isCaughtUp: true, nowMs);
            }

            _store.Apply(reconciler.Plan(_store.Current, Node('A'), nowMs));
        }

        return reconciler;
    }

    private string Voters() => string.Concat(ControlFiles.Voters(_store.Current));
}
