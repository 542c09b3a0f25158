using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests the stop of a leader whose only follower cannot become its successor.</summary>
public sealed class LeavingLeaderTests
{
    private static readonly NodeId[] Voters = [NodeId.Parse("A"), NodeId.Parse("B"), NodeId.Parse("C")];

    [Theory]
    [InlineData("A B C", true)]
    [InlineData("A B", true)]       // The leader still votes while it waits.
    [InlineData("A", false)]
    [InlineData("A D E", false)]
    public async Task LeaveAsync_Leader_WaitsForASuccessorOnlyWithAnActiveMajority(string active, bool waits)
    {
        var time = new FakeTimeProvider();
        await using var follower = await OpenAsync(Voters[1], new LoneNode(), time);
        var link = new Link(follower.Host);
        await using var leader = await OpenAsync(Voters[0], link, time);
        await Wait.UntilAsync(LeadsAfterATick, "the first voter leads");
        link.Active = [.. active.Split(' ').Select(NodeId.Parse)];
        using var deadline = new CancellationTokenSource();

        var leaving = leader.Host.LeaveAsync(deadline.Token);

        Assert.Equal(waits, !leaving.IsCompleted);
        await deadline.CancelAsync();
        await leaving;

        bool LeadsAfterATick()
        {
            time.Advance(TimeSpan.FromMilliseconds(50));
            leader.Host.RequiredRunner.Tick();
            follower.Host.RequiredRunner.Tick();
            return leader.Host.Leader.Node == Voters[0];
        }
    }

    private static async Task<OpenStore> OpenAsync(NodeId self, IPeers peers, TimeProvider time)
    {
        var services = LoneNode.CreateServices(self, new InlineJournal(new(new()), Voters), time) with { Peers = peers };
        var store = LoneNode.Load("default", services, new());
        await new ReplicaActivation(store.Host).Opened;
        return store;
    }

    /// <summary>Connects the first voter to the second, in that direction only.</summary>
    private sealed class Link(ReplicaHost follower) : IPeers, IPeer
    {
        public IReadOnlyList<NodeId> Active { get; set; } = Voters;

        public IPeer? Find(string store, NodeId node) => node == follower.Self ? this : null;

        public IReadOnlyList<NodeId> ActiveNodes() => Active;

        public Task<Message> SendAsync(Envelope envelope, Message request) =>
            follower.ReceiveAsync(Voters[0], (PeerRequest)request);

        public Task<Message[]> AcceptAsync(Envelope envelope, Accept[] accepts) => follower.AcceptAsync(Voters[0], accepts);

        public Task<ProposeReply> ProposeAsync(Envelope envelope, ProposeRequest request) => throw new NotSupportedException();

        public Task<int[]?> RequestLeasesAsync(Envelope envelope, LeaseRequest request) => throw new NotSupportedException();

        public Task<SnapshotChunk> FetchSnapshotAsync(Envelope envelope, int chunk) => throw new NotSupportedException();

        public Task<NodeStatus> GetStatusAsync(Envelope envelope) => throw new NotSupportedException();

        public Task<ProtocolPage> GetProtocolAsync(Envelope envelope, long after, int limit) => throw new NotSupportedException();
    }
}
