using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>
/// Tests a new leader, a voter that follows it, and a voter that returns late with a proposal that only it received from the
/// previous leader.
/// </summary>
public sealed class NewLeaderTests
{
    private static readonly LeaseId Lease = new(7);
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Follower = NodeId.Parse("FOLLOWER");
    private static readonly NodeId Late = NodeId.Parse("LATE");
    private readonly Dictionary<NodeId, Acceptor> _voters = new() { [Follower] = new(PersistedState.Empty) };
    private readonly List<LeaseAnswer> _answers = [];
    private readonly Replica _replica;
    private long _nowMs;

    public NewLeaderTests()
    {
        var machine = StateMachine.CreateGenesis([Set(Lease.Path, "1000 holder")], new());
        ConfigurationChange[] first = [new(new(1), new([Self, Follower, Late]))];
        _replica = new(Self, new(), PersistedState.Empty, SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(Slot.Zero), first)), seed: 1);
        while (!_replica.IsLeading)
        {
            Tick();
        }
    }

    [Fact]
    public void Lease_RenewedByTheNewLeader_IsNotExpiredByTheOldLeadersProposal()
    {
        Run(effects => _replica.SubmitLeaseRequest(1, new LeaseRequest([Lease], Prolong: true), _nowMs, effects));
        while (_answers.Count == 0)
        {
            Tick();
        }

        Assert.Equal([1000], Assert.Single(_answers).RemainingMs!);

        var end = new Command(null, DoozerTransaction.OfOne(new(WriteKind.Delete, Lease.Path), new(1), CompareKind.At));
        _voters[Late] = new(new(new(1, Late), Slot.Zero, Slot.Zero, [new AcceptedEntry(new(1), new(1, Late), Batch(end))]));
        for (var i = 0; i < 40; i++)
        {
            Tick();
        }

        Assert.True(_replica.Machine!.Current.Get(Lease.Path).Revision.IsFile);
    }

    private void Tick()
    {
        _nowMs += 20;
        Run(effects => _replica.Tick(_nowMs, effects));
    }

    /// <summary>Runs one input and all its immediate effects.</summary>
    private void Run(Action<Effects> input)
    {
        var effects = new Effects();
        input(effects);
        _answers.AddRange(effects.Leases);
        foreach (var (to, message) in effects.Messages)
        {
            Message? reply = null;
            if (to == Self)
            {
                Run(inner => reply = _replica.Receive(Self, message, _nowMs, inner));
            }
            else if (_voters.TryGetValue(to, out var voter))
            {
                reply = Answer(voter, message);
            }

            if (reply is not null)
            {
                Run(inner => _replica.Receive(to, reply, _nowMs, inner));
            }
        }
    }

    private static Message? Answer(Acceptor voter, Message message) => message switch
    {
        PreVote preVote => new PreVoteReply(preVote.Round, true, voter.Promised),
        Prepare prepare => voter.Receive(prepare, []),
        Accept accept => voter.Receive(accept, []),
        Heartbeat heartbeat => new HeartbeatReply(heartbeat.Ballot, Slot.Zero, Slot.Zero, heartbeat.Round),
        AppliedQuery => new AppliedReply(Slot.Zero),
        _ => null,
    };
}
