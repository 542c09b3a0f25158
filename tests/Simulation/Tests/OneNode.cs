using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>One replica whose peers are played by the test. Messages to itself are delivered immediately.</summary>
internal sealed class OneNode
{
    public const int Alpha = 4;
    public static readonly NodeId Self = NodeId.Parse("SELF");
    public static readonly NodeId A = NodeId.Parse("A");
    public static readonly NodeId B = NodeId.Parse("B");

    public OneNode(IEnumerable<NodeId> voters, PersistedState? persisted = null, int slots = 0, long alpha = Alpha,
        long logMemoryBytes = 16 << 20, NodeId[]? others = null, ClusterPlacement? placement = null,
        long voterTimeoutMs = 60_000)
    {
        var genesis = voters.Concat(others ?? []).Select(Registered).Concat(voters.Select((voter, i) => Cal(i, voter.Value)))
            .Concat(voters.Select(ControlFiles.RecordFormat)).ToList();
        genesis.AddRange(placement is null ? [] : voters.Select(voter => new Command(
            null, WriteKind.Set, ControlFiles.NodeFile(voter, PlacementFiles.Fingerprint),
            Encoding.UTF8.GetBytes(placement.Fingerprint), Revision.Missing)));
        var machine = StateMachine.CreateGenesis(genesis, new() { History = 10 });
        for (var slot = 1; slot <= slots; slot++)
        {
            machine.Apply(new(slot), BatchCodec.Empty);
        }

        Hash = machine.ChainHash;
        var first = new ConfigurationChange(new(1), new(voters));
        var snapshot = SnapshotCodec.Decode(SnapshotCodec.Encode(machine.CaptureAt(new(slots)), [first]));
        var options = new ReplicaOptions
        {
            Alpha = alpha,
            LogMemoryBytes = logMemoryBytes,
            Voters = new() { Placement = placement, Store = "default", SilenceMs = voterTimeoutMs },
        };
        Replica = new(Self, options, persisted ?? PersistedState.Empty, snapshot, 1);
    }

    public Replica Replica { get; }

    public ulong Hash { get; }

    public List<Outgoing> Sent { get; } = [];

    /// <summary>Gets the votes that the replica wants to receive once they are durable.</summary>
    public List<Accepted> OwnVotes { get; } = [];

    public List<long> Reads { get; } = [];

    public IEnumerable<T> SentTo<T>(NodeId to)
        where T : Message => Sent.Where(sent => sent.To == to).Select(sent => sent.Message).OfType<T>();

    public static Command Cal(int vote, string value) =>
        new(null, WriteKind.Set, $"/ctl/cal/{vote}", Encoding.UTF8.GetBytes(value), Revision.Clobber);

    private static Command Registered(NodeId node) =>
        new(null, WriteKind.Set, ControlFiles.NodeFile(node, "addr"), "a"u8.ToArray(), Revision.Missing);

    public static byte[] Batch(params Command[] commands) => BatchCodec.Encode([.. commands.Select(CommandCodec.Encode)]);

    public Message? Receive(NodeId from, Message message, long nowMs = 0, bool ownVotes = true)
    {
        Message? reply = null;
        Run(effects => reply = Replica.Receive(from, message, nowMs, effects), nowMs, ownVotes);
        return reply;
    }

    public NodeId? SnapshotFrom { get; private set; }

    /// <summary>
    /// Processes one input and the resulting messages to itself. Its own votes can be withheld to model a slow disk.
    /// </summary>
    public void Run(Action<Effects> input, long nowMs = 0, bool ownVotes = true)
    {
        var effects = new Effects();
        input(effects);
        Reads.AddRange(effects.Reads);
        SnapshotFrom = effects.SnapshotFrom;
        OwnVotes.AddRange(effects.OwnVotes);
        foreach (var outgoing in effects.Messages)
        {
            Sent.Add(outgoing);
            if (outgoing.To != Self)
            {
                continue;
            }

            Message? reply = null;
            Run(inner => reply = Replica.Receive(Self, outgoing.Message, nowMs, inner), nowMs, ownVotes);
            if (reply is not null && (ownVotes || reply is not Accepted))
            {
                Run(inner => Replica.Receive(Self, reply, nowMs, inner), nowMs, ownVotes);
            }
        }
    }

    public void Tick(long nowMs, bool ownVotes = true) => Run(effects => Replica.Tick(nowMs, effects), nowMs, ownVotes);

    /// <summary>
    /// Wins the election held one second after the last leader contact, with the votes of <paramref name="supporters"/> or
    /// <see cref="A"/>, which have accepted nothing.
    /// </summary>
    public void Lead(long nowMs, NodeId[]? supporters = null)
    {
        supporters ??= [A];
        Tick(nowMs - 1_000);
        Tick(nowMs);
        var round = SentTo<PreVote>(A).Last().Round;
        Array.ForEach(supporters, voter => Receive(voter, new PreVoteReply(round, true, Ballot.Zero), nowMs));
        var prepare = SentTo<Prepare>(A).Last();
        var promise = new Promise(prepare.Ballot, prepare.From, [], Slot.Zero, false);
        Array.ForEach(supporters, voter => Receive(voter, promise, nowMs));
        Assert.True(Replica.IsLeading);
        Sent.Clear();
    }
}
