using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Uses a host that records the driver's calls and feeds the replica's own replies back as inputs.</summary>
public sealed class ReplicaDriverTests : IReplicaEffects
{
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private readonly Queue<Message> _answers = new();
    private readonly List<string> _done = [];
    private readonly Replica _replica;
    private readonly ReplicaDriver _driver;

    public ReplicaDriverTests()
    {
        var options = new ReplicaOptions { SnapshotSlots = 10, State = new() { History = 1, WholeStateRevisions = 1 } };
        _replica = new Replica(Self, options, PersistedState.Empty, SnapshotOf(0), 1);
        _driver = new ReplicaDriver(Self, _replica, this);
    }

    [Fact]
    public void Finish_SeveralInputs_SendsThenAppendsWithTheOwnVoteThenAnswers()
    {
        _replica.Tick(0, _driver.Effects);
        FinishAll();
        Assert.True(_replica.IsLeading);
        _done.Clear();

        _replica.Propose(1, CommandCodec.Encode(Nop()), _driver.Effects);
        _replica.Propose(2, CommandCodec.Encode(Nop()), _driver.Effects);
        _replica.Read(3);
        FinishAll();

        Assert.Equal(
            [
                "send Accept", "append AcceptWrite, then answer Accepted", "release 3",
                "send ", "append DecidedWrite, then answer ", "complete 1", "complete 2",
            ],
            _done);
    }

    /// <summary>The state that was due for a snapshot is no longer available when the step completes.</summary>
    [Fact]
    public void Finish_ASnapshotIsInstalledAfterOneWasDue_SavesWhatWasDue()
    {
        var other = NodeId.Parse("OTHER");
        AcceptedEntry[] entries = [.. Enumerable.Range(1, 20).Select(slot => new AcceptedEntry(new(slot), new(1, other), Batch(Set("/x"))))];
        _replica.Receive(other, new Fetched(entries, new(20), false, NodeId.None, Ballot.Zero), 0, _driver.Effects);
        _replica.Install(SnapshotOf(50), 0, _driver.Effects);
        _driver.Finish(0);

        Assert.Equal(new(50), _replica.Applied);
        Assert.Contains("save 19", _done);
    }

    void IReplicaEffects.Reply(PendingReply reply) => _answers.Enqueue(reply.Message);

    void IReplicaEffects.Send(List<Outgoing> messages) => _done.Add($"send {Names(messages.Select(outgoing => outgoing.Message))}");

    void IReplicaEffects.Append(List<JournalWrite> writes, List<PendingReply> replies)
    {
        _done.Add($"append {Names(writes)}, then answer {Names(replies.Select(reply => reply.Message))}");
        replies.ForEach(reply => _answers.Enqueue(reply.Message));
    }

    void IReplicaEffects.Complete(CommandCompletion completion) => _done.Add($"complete {completion.Token}");

    void IReplicaEffects.CompleteLease(LeaseAnswer answer) => _done.Add($"leases {answer.Token}");

    void IReplicaEffects.CompleteRead(long reader) => _done.Add($"release {reader}");

    void IReplicaEffects.FetchSnapshot(NodeId source) => Assert.Fail("the replica requested a snapshot, but no peer has one");

    void IReplicaEffects.SaveSnapshot(CapturedState state, IReadOnlyList<ConfigurationChange> configurations) =>
        _done.Add($"save {state.Slot}");

    void IReplicaEffects.WakeAt(long atMs)
    {
    }

    /// <summary>Creates a snapshot of the store at a slot, with SELF as the only voter.</summary>
    private static StoreSnapshot SnapshotOf(int slot)
    {
        var machine = StateMachine.CreateGenesis([Set("/ctl/node/SELF/addr"), Set("/ctl/cal/0", "SELF")], new StateMachineOptions());
        for (var i = 0; i < slot; i++)
        {
            machine.ApplyOne(Set("/x"));
        }

        var voters = new ConfigurationChange(new(1), new VotingConfiguration([Self]));
        return SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(new(slot)), [voters]));
    }

    private static string Names(IEnumerable<object> things) => string.Join(", ", things.Select(thing => thing.GetType().Name));

    private void FinishAll()
    {
        _driver.Finish(0);
        while (_answers.TryDequeue(out var answer))
        {
            _driver.Reply(_replica.Receive(Self, answer, 0, _driver.Effects), Self, null);
            _driver.Finish(0);
        }
    }
}
