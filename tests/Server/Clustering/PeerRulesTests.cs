using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests the validation of peer messages. Each invalid message differs from a valid one in a single field.</summary>
public sealed class PeerRulesTests
{
    private const string Silo = "127.0.0.1:9@1";
    private static readonly RegisterPeer Peer = new(NodeId.Parse("A"), "a:1");
    private static readonly Ballot Promised = new(100, Peer.Node);
    private static readonly string Long = new('x', 5000);
    private static readonly MembershipRow Row = new(Silo, "1", 3, "A", "host", "role", 5, 6, 7, 8, 9, [new SiloTime(Silo, 3)]);
    private static readonly RegisterState State = RegisterState.Genesis(Peer) with
    {
        Number = 9,
        TableVersion = 9,
        AcceptorsVersion = 10,
        Rows = RegisterState.Genesis(Peer).Rows.Add(Silo, Row),
        Recent = [1, -2],
    };

    public static TheoryData<string, RegisterRequest, bool> Requests => new()
    {
        { "next round", new PrepareRequest(new Ballot(101, Peer.Node)), true },
        { "lower round", new PrepareRequest(new Ballot(1, Peer.Node)), true },
        { "a node that was unreachable for a year", new PrepareRequest(new Ballot(100 + Ballot.MaxRoundGap, Peer.Node)), true },
        { "round beyond that", new PrepareRequest(new Ballot(101 + Ballot.MaxRoundGap, Peer.Node)), false },
        { "last round", new PrepareRequest(new Ballot(long.MaxValue, Peer.Node)), false },
        { "round below zero", new PrepareRequest(new Ballot(-1, Peer.Node)), false },
        { "lowest round", new PrepareRequest(new Ballot(long.MinValue, Peer.Node)), false },
        { "ballot without a node", new PrepareRequest(new Ballot(101, NodeId.None)), false },
        { "value", Accept(State), true },
        { "value under a far round", new AcceptRequest(new Ballot(long.MaxValue - 1, Peer.Node), State), false },
        { "change below zero", Accept(State with { Number = -1 }), false },
        { "last change", Accept(State with { Number = long.MaxValue }), false },
        { "last table version", Accept(State with { TableVersion = int.MaxValue }), false },
        { "table version below zero", Accept(State with { TableVersion = -1 }), false },
        { "last acceptors version", Accept(State with { AcceptorsVersion = long.MaxValue }), false },
        { "acceptors version 0", Accept(State with { AcceptorsVersion = 0 }), false },
        { "long etag", Accept(State with { TableEtag = Long }), false },
        { "acceptor without a node", Accept(State with { Acceptors = [new(NodeId.None, "a:1")] }), false },
        { "acceptor without an address", Accept(State with { Acceptors = [new(Peer.Node, "")] }), false },
        { "acceptor with a long address", Accept(State with { Acceptors = [new(Peer.Node, Long + ":1")] }), false },
        { "acceptor twice", Accept(State with { Acceptors = [Peer, Peer with { Address = "b:1" }] }), false },
        { "hundred acceptors", Accept(State with { Acceptors = [.. Enumerable.Range(0, 100).Select(i => new RegisterPeer(NodeId.Parse($"N{i}"), "a:1"))] }), false },
        { "too many change ids", Accept(State with { Recent = [.. Enumerable.Range(0, 65).Select(i => (long)i)] }), false },
        { "too long table", Accept(Grow(1100, Long)), false },
        { "table that is too long once escaped", Accept(Grow(300, new string('<', 1000))), false },
        { "row without a silo", Accept(Row with { Silo = "S1" }), false },
        { "row with a long silo", Accept(Row with { Silo = Long }), false },
        { "unknown status", Accept(Row with { Status = 7 }), false },
        { "status below zero", Accept(Row with { Status = -1 }), false },
        { "invalid port", Accept(Row with { ProxyPort = 70_000 }), false },
        { "negative start time", Accept(Row with { StartTicks = -1 }), false },
        { "heartbeat beyond the maximum date", Accept(Row with { IAmAliveTicks = long.MaxValue }), false },
        { "long name", Accept(Row with { SiloName = Long }), false },
        { "long host", Accept(Row with { HostName = Long }), false },
        { "long role", Accept(Row with { RoleName = Long }), false },
        { "long row etag", Accept(Row with { Etag = Long }), false },
        { "no role and no votes", Accept(Row with { RoleName = null, Suspects = null }), true },
        { "vote without a silo", Accept(Row with { Suspects = [new("", 3)] }), false },
        { "vote beyond the maximum date", Accept(Row with { Suspects = [new(Silo, long.MaxValue)] }), false },
        { "query", new QueryRequest(long.MinValue), true },
        { "hello", new HelloRequest(Peer.Node, "a:1"), true },
        { "hello without a node", new HelloRequest(), true },
        { "hello from an invalid address", new HelloRequest(Peer.Node, "nowhere"), false },
        { "hello from a long address", new HelloRequest(Peer.Node, Long + ":1"), false },
        { "heartbeat", new HeartbeatRequest([new(Silo, 3)]), true },
        { "heartbeat without a silo", new HeartbeatRequest([new("", 3)]), false },
        { "heartbeat with a long name", new HeartbeatRequest([new(Silo, 3), new(Long, 3)]), false },
        { "negative heartbeat time", new HeartbeatRequest([new(Silo, -1)]), false },
        { "heartbeat beyond the maximum date", new HeartbeatRequest([new(Silo, long.MaxValue)]), false },
    };

    public static TheoryData<string, RegisterReply, bool> Replies => new()
    {
        { "promise", new PromiseReply(Promised, new Ballot(99, Peer.Node), State), true },
        { "empty promise", new PromiseReply(Promised, Ballot.Zero, null), true },
        { "vote above the promise", new PromiseReply(Promised, new Ballot(long.MaxValue, Peer.Node), State), false },
        { "promise with an invalid value", new PromiseReply(Promised, Ballot.Zero, State with { Number = -1 }), false },
        { "promise with the last change", new PromiseReply(Promised, new Ballot(99, Peer.Node), State with { Number = long.MaxValue }), false },
        { "holding the last change", new HoldingReply(1, Promised, State with { Number = long.MaxValue }), false },
        { "holding an invalid value", new HoldingReply(1, Promised, State with { TableVersion = int.MaxValue }), false },
        { "invalid value", new ReadReply(State with { AcceptorsVersion = long.MaxValue }), false },
        { "heartbeat beyond the maximum date", new AliveReply([new(Silo, long.MaxValue)]), false },
        { "welcome", new WelcomeReply("c", "name", Peer.Node, 3, [Peer], 4), true },
        { "welcome without a cluster", new WelcomeReply("", "name", Peer.Node, 0, [], 4), true },
        { "long cluster id", new WelcomeReply(Long, "name", Peer.Node, 3, [Peer], 4), false },
        { "long cluster name", new WelcomeReply("c", Long, Peer.Node, 3, [Peer], 4), false },
        { "version below zero", new WelcomeReply("c", "name", Peer.Node, -3, [Peer], 4), false },
        { "invalid acceptor", new WelcomeReply("c", "name", Peer.Node, 3, [default], 4), false },
    };

    [Theory]
    [MemberData(nameof(Requests))]
    public void Request_FieldByField_IsAcceptedOrRejected(string what, RegisterRequest request, bool isTaken) =>
        Assert.True(isTaken == PeerRules.Validate(request, Promised) is null, what);

    [Theory]
    [MemberData(nameof(Replies))]
    public void Reply_FieldByField_IsAcceptedOrRejected(string what, RegisterReply reply, bool isTaken) =>
        Assert.True(isTaken == PeerRules.Validate(reply) is null, what);

    [Fact]
    public void Change_AfterTheMaximumTableVersion_IsAcceptedByPeers()
    {
        var last = State with { Number = int.MaxValue, TableVersion = int.MaxValue };
        var ballot = new Ballot(int.MaxValue, Peer.Node);

        var next = MembershipRows.Clear(last)!.After(last, changeId: 1);

        Assert.Null(PeerRules.Validate(new AcceptRequest(ballot, next), ballot));
    }

    private static AcceptRequest Accept(RegisterState state) => new(new Ballot(101, Peer.Node), state);

    private static AcceptRequest Accept(MembershipRow row) => Accept(State with { Rows = State.Rows.SetItem(Silo, row) });

    private static RegisterState Grow(int rows, string name) => State with
    {
        Rows = State.Rows.AddRange(Enumerable.Range(2, rows).Select(i =>
            KeyValuePair.Create($"127.0.0.1:9@{i}", Row with { Silo = $"127.0.0.1:9@{i}", SiloName = name[..1000], HostName = name[..1000], RoleName = name[..1000] }))),
    };
}
