using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>
/// Tests messages from a faulty or compromised member to a voter. Each pair is the last valid and the first invalid message.
/// </summary>
public sealed class MessageValidatorTests
{
    private const long Lead = Ballot.MaxRoundGap;
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Peer = NodeId.Parse("PEER");
    private static readonly ReplicaOptions Options = new() { VoterLagSlots = 500 };
    private static readonly byte[] Good = Batch(Set("/a"));

    private readonly Replica _replica = Create(Self);
    private long _nowMs;

    public static TheoryData<Message, Message> Pairs => new()
    {
        { new Prepare(new(Lead, Peer), new(1)), new Prepare(new(Lead + 1, Peer), new(1)) },
        { new Prepare(new(1, Peer), new(1)), new Prepare(new(1, Self), new(1)) },
        { new Prepare(new(1, Peer), new(MessageValidator.MaxSlot)), new Prepare(new(1, Peer), new(MessageValidator.MaxSlot + 1)) },
        { AcceptOf(1, Good), AcceptOf(1, [1, 0, 0, 0, 9]) },
        { AcceptOf(1, Good), AcceptOf(1, [200, 0, 0, 0, 9]) },
        { AcceptOf(64, Good), AcceptOf(65, Good) },
        { AcceptOf(1, Good), new Accept(null!, Slot.Zero) },
        { new Heartbeat(new(1, Peer), new(1), new(1), 0, 0), new Heartbeat(new(1, Peer), new(-1), new(1), 0, 0) },
        { new Rejected(Ballot.Zero, new(long.MinValue + Lead, Peer)), new Rejected(Ballot.Zero, new(long.MinValue + Lead + 1, Peer)) },
        { new Fetch(Slot.Zero), new Fetch(new(long.MaxValue)) },
        { FetchedOf(1, 2), FetchedOf(1, 3) },
        { FetchedOf(1, 2), FetchedOf(2, 1) },
        { PromiseOf(500 + 65536), PromiseOf(500 + 65537) },
        { new HighestAccepted(1, Slot.Zero), new HighestAccepted(1, new(long.MinValue)) },
    };

    [Theory]
    [MemberData(nameof(Pairs))]
    public void Receive_AtTheBoundary_AcceptsOnlyValidMessages(Message possible, Message impossible)
    {
        var effects = new Effects();
        Assert.IsType<InvalidMessage>(_replica.Receive(Peer, impossible, 0, effects));
        Assert.Empty(effects.Writes);
        Assert.Equal(Ballot.Zero, _replica.Acceptor.Promised);
        Assert.Equal(Slot.Zero, _replica.Decided);
        Assert.IsNotType<InvalidMessage>(_replica.Receive(Peer, possible, 0, effects));
    }

    [Fact]
    public void Accept_BeyondTheVotersWindow_GetsNoVoteButAdvancesTheDecidedSlot()
    {
        var effects = new Effects();
        var far = new Accept(new(new(501), new(1, Peer), Good), new(500));
        Assert.IsType<HeartbeatReply>(_replica.Receive(Peer, far, 0, effects));
        Assert.Empty(effects.Writes);
        Assert.Equal((Peer, new Slot(500)), (_replica.Leader, _replica.Decided));
        Assert.IsType<Accepted>(_replica.Receive(Peer, new Accept(new(new(500), new(1, Peer), Good), new(499)), 0, effects));
    }

    [Fact]
    public void Elect_AfterAMemberProposedAtTheEndOfTheWindow_MakesProgress()
    {
        // The member claimed to every node that all earlier slots were decided, and then disappeared.
        Dictionary<NodeId, Replica> honest = new() { [Self] = _replica, [NodeId.Parse("THIRD")] = Create(NodeId.Parse("THIRD")) };
        foreach (var replica in honest.Values)
        {
            var planted = new Accept(new(new(500), new(Lead, Peer), Good), new(499));
            Assert.IsType<Accepted>(replica.Receive(Peer, planted, 0, new()));
        }

        for (; !honest.Values.All(replica => replica.Applied >= new Slot(500)); _nowMs += 20)
        {
            Assert.True(_nowMs < 20_000, "no leader was elected, or it did not fill the slots before the injected one");
            Tick(honest);
        }
    }

    private static Replica Create(NodeId self)
    {
        var machine = StateMachine.CreateGenesis([Set("/b")], new());
        ConfigurationChange[] first = [new(new(1), new([Self, Peer, NodeId.Parse("THIRD")]))];
        return new(self, Options, PersistedState.Empty, SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(Slot.Zero), first)), (ulong)self.Value.Length);
    }

    private static Accept AcceptOf(long slot, byte[] batch) => new(new(new(slot), new(1, Peer), batch), Slot.Zero);

    private static Fetched FetchedOf(params long[] slots) =>
        new([.. slots.Select(slot => new AcceptedEntry(new(slot), new(1, Peer), Good))], Slot.Zero, false, NodeId.None, Ballot.Zero);

    private static Promise PromiseOf(long slot) => new(new(1, Self), new(1), [new(new(slot), new(1, Peer), Good)], Slot.Zero, false);

    private void Tick(Dictionary<NodeId, Replica> nodes)
    {
        var wire = new Queue<(NodeId From, NodeId To, Message Message)>();
        foreach (var (id, node) in nodes)
        {
            Run(id, wire, effects =>
            {
                node.Tick(_nowMs, effects);
                return null;
            }, id);
        }

        while (wire.TryDequeue(out var sent))
        {
            if (nodes.TryGetValue(sent.To, out var node))
            {
                Run(sent.To, wire, effects => node.Receive(sent.From, sent.Message, _nowMs, effects), sent.From);
            }
        }
    }

    private static void Run(NodeId node, Queue<(NodeId From, NodeId To, Message Message)> wire, Func<Effects, Message?> input, NodeId caller)
    {
        var effects = new Effects();
        if (input(effects) is { } reply)
        {
            Assert.IsNotType<InvalidMessage>(reply);
            wire.Enqueue((node, caller, reply));
        }

        effects.Messages.ForEach(sent => wire.Enqueue((node, sent.To, sent.Message)));
    }
}
