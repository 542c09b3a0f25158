using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Runs the leaders' planning for 20 stores in virtual time. Plans and transfers take effect at once; the simulation
/// covers the protocol between them.</summary>
public sealed class RebalancingTests
{
    private const long StepMs = 500;
    private const long TimeoutMs = 10_000;
    private readonly ClusterPlacement _placement;
    private readonly List<Store> _stores;
    private readonly List<NodeId> _running = [];
    private long _nowMs;
    private int _steps;

    public RebalancingTests()
    {
        var names = Enumerable.Range(0, 20).Select(number => $"s{number}").ToList();
        _placement = ClusterPlacement.Create(new BalancedPlacementPolicy(), names)!;
        var options = new VoterOptions { SilenceMs = TimeoutMs, Placement = _placement };
        _stores = names.ConvertAll(name =>
            new Store(NewMachine(), new(options with { Store = name }, new())) { Leader = Node("A") });
        Join("A");
        Write(Set("/ctl/cal/0", "A"));
    }

    [Fact]
    public void Stores_FiveNodesJoinOneAfterAnother_AreBalancedAndThenStay()
    {
        foreach (var node in "BCDE")
        {
            Join($"{node}");
            Run(3_000);
        }

        Run(15_000);

        AssertBalanced(votes: 12, maxLeads: 7);
        AssertNothingMoves();
    }

    [Fact]
    public void Node_Departs_KeepsItsVotesUntilTheTimeoutAndCountsAgainOnlyAfterAnother()
    {
        Join("B", "C", "D", "E");
        Run(15_000);
        Stop("E");
        Run(TimeoutMs - 1_000);
        Assert.Equal(12, Votes(Node("E")));

        Run(15_000);
        AssertBalanced(votes: 15, maxLeads: 7);
        AssertNothingMoves();

        _running.Add(Node("E"));
        Run(TimeoutMs - 1_000);
        Assert.Equal(0, Votes(Node("E")));
        Run(15_000);
        AssertBalanced(votes: 12, maxLeads: 7);
    }

    [Fact]
    public void Disk_FailsForLessThanTheTimeout_MovesNoVoteAndNoLeader()
    {
        Join("B", "C", "D", "E");
        Run(15_000);
        var steps = _steps;

        Write(Set("/ctl/node/E/disk-state", "failing"));
        Run(TimeoutMs - 1_000);
        Write(Set("/ctl/node/E/disk-state", "ok"));
        Run(2 * TimeoutMs);

        Assert.Equal(steps, _steps);
    }

    [Fact]
    public void Disk_FailsForLongerThanTheTimeout_CountsAsADepartureUntilItRecovers()
    {
        Join("B", "C", "D", "E");
        Run(15_000);

        Write(Set("/ctl/node/E/disk-state", "failing"));
        Run(3 * TimeoutMs);
        Assert.Equal((0, 0), (Votes(Node("E")), Leads(Node("E"))));
        Assert.All("ABCD", node => Assert.Equal(15, Votes(Node($"{node}"))));
        AssertNothingMoves();

        Write(Set("/ctl/node/E/disk-state", "ok"));
        Run(15_000);
        AssertBalanced(votes: 12, maxLeads: 7);
    }

    [Theory]
    [InlineData("another policy")]
    [InlineData("")]
    public void Stores_OneMemberDiffers_WaitUntilItAgrees(string fingerprint)
    {
        // The store refuses a member with an older format than its own, so the differing member must be the first.
        _stores.ForEach(store => store.Machine = NewMachine());
        Write(Set("/ctl/node/E/quorum-placement", fingerprint), Set("/ctl/node/E/addr", "E"));
        _running.Clear();
        Join("A", "B", "C", "D");
        _running.Add(Node("E"));
        Write(Set("/ctl/cal/0", "A"));
        Run(2_000);
        AssertNothingMoves();
        Assert.Equal((20, 20), (Votes(Node("A")), Leads(Node("A"))));

        Write(Set("/ctl/node/E/quorum-placement", _placement.Fingerprint));
        Run(15_000);
        AssertBalanced(votes: 12, maxLeads: 7);
    }

    [Fact]
    public void Slot_WrittenByAClient_StaysUntilItsPinIsDeleted()
    {
        Join("B", "C");
        Run(2_000);
        WriteAsClient("/ctl/cal/0", "A");
        Join("D", "E");
        Run(15_000);
        Assert.Equal(20, Votes(Node("A")));
        Assert.All(_running, node => Assert.True(Votes(node) > 0));
        AssertNothingMoves();

        Write(Delete("/ctl/pinned/0"));
        Run(15_000);
        AssertBalanced(votes: 12, maxLeads: 7);
    }

    [Fact]
    public void Slots_PinnedInOneZone_StillSpreadAcrossZones()
    {
        Join("B", "C");
        WriteAsClient("/ctl/cal/0", "A");
        WriteAsClient("/ctl/cal/1", "B");
        WriteAsClient("/ctl/cal/2", "C");
        Join("D");
        Write([.. "ABCD".Select(node => Set($"/ctl/node/{node}/zone", node == 'D' ? "west" : "east"))]);
        Run(15_000);

        Assert.Equal(20, Votes(Node("D")));
        Assert.All(_stores, store => Assert.Equal(2, store.Machine.Current.Stat("/ctl/pinned").Length));
        AssertNothingMoves();
    }

    [Fact]
    public void Node_OnStandby_GetsNoVoteAndKeepsThoseItHas()
    {
        Join("B", "C", "D", "E");
        Write(Set("/ctl/node/A/standby", "true"), Set("/ctl/node/E/standby", "true"));
        Run(15_000);

        Assert.Equal((20, 0), (Votes(Node("A")), Votes(Node("E"))));
        AssertNothingMoves();
    }

    [Fact]
    public void Move_AnotherSlotChangedSinceItWasPlanned_HasNoEffect()
    {
        Join("B", "C", "D");
        Write(Set("/ctl/cal/1", "B"), Set("/ctl/cal/2", "C"));
        var store = _stores[0].Machine;
        var slots = ControlFiles.VoterSlots(store.Current);

        var outcomes = store.Apply(VoterPlan.Move(slots, Node("B"), Node("D")), VoterPlan.Move(slots, Node("C"), Node("D")));

        Assert.Equal([DoozerErrorCode.None, DoozerErrorCode.RevisionMismatch], outcomes.Select(outcome => outcome.Error));
    }

    [Fact]
    public void Pin_ClientCommandFillsTheBatch_IsInTheSameBatch()
    {
        var pending = new PendingCommands(new() { BatchCommands = 1, BatchBytes = 1 });
        var command = Set("/ctl/cal/0", "A", request: Request(1));
        pending.TryAdd(1, CommandCodec.Encode(command));
        pending.AppendOwn(PlacementFiles.Pin(command));
        pending.TryAdd(2, CommandCodec.Encode(Set("/x")));

        Assert.Equal(2, BatchCodec.Decode(pending.TakeBatch(new(1))).Count);
    }

    private static NodeId Node(string name) => NodeId.Parse(name);

    private void AssertBalanced(int votes, int maxLeads)
    {
        Assert.All(_running, node => Assert.Equal(votes, Votes(node)));
        Assert.All(_running, node => Assert.InRange(Leads(node), 1, maxLeads));
    }

    private void AssertNothingMoves()
    {
        var steps = _steps;
        Run(2 * TimeoutMs);
        Assert.Equal(steps, _steps);
    }

    private int Votes(NodeId node) => _stores.Count(store => ControlFiles.Voters(store.Machine.Current).Contains(node));

    private int Leads(NodeId node) => _stores.Count(store => store.Leader == node);

    private void Join(params string[] names)
    {
        foreach (var name in names)
        {
            _running.Add(Node(name));
            Write(
                ControlFiles.RecordFormat(Node(name)),
                Set($"/ctl/node/{name}/addr", name),
                Set($"/ctl/node/{name}/quorum-placement", _placement.Fingerprint));
        }
    }

    private void Stop(string name)
    {
        _running.Remove(Node(name));
        foreach (var store in _stores.Where(store => store.Leader == Node(name)))
        {
            Elect(store, ControlFiles.Voters(store.Machine.Current).First(_running.Contains));
        }
    }

    private void Elect(Store store, NodeId leader)
    {
        Assert.Contains(leader, ControlFiles.Voters(store.Machine.Current));
        store.Leader = leader;
        store.Keeper.Begin(_nowMs);
        _steps++;
    }

    private void Write(params Command[] commands) => _stores.ForEach(store => store.Machine.Apply(commands));

    private void WriteAsClient(string path, string value)
    {
        var command = Set(path, value, request: Request(++_steps));
        Write([command, .. PlacementFiles.Pin(command)]);
    }

    private void Run(long forMs)
    {
        for (var end = _nowMs + forMs; _nowMs < end;)
        {
            _nowMs += StepMs;
            _stores.ForEach(Step);
        }
    }

    private void Step(Store store)
    {
        _running.ForEach(node => store.Keeper.OnReply(node, true, _nowMs));
        if (store.Keeper.Plan(store.Machine.Current, store.Leader, _nowMs) is { Count: > 0 } plan)
        {
            Assert.All(store.Machine.Apply(plan), outcome => Assert.Equal(DoozerErrorCode.None, outcome.Error));
            Assert.Contains(store.Leader, ControlFiles.Voters(store.Machine.Current));
            Assert.True(store.Keeper.Successor.IsNone);
            _steps++;
        }
        else if (!store.Keeper.Successor.IsNone)
        {
            Elect(store, store.Keeper.Successor);
        }
    }

    private sealed class Store(StateMachine machine, VoterReconciler keeper)
    {
        public StateMachine Machine { get; set; } = machine;

        public VoterReconciler Keeper => keeper;

        public NodeId Leader { get; set; }
    }
}
