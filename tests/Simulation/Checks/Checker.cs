using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Holds the log that all nodes must agree on, and checks every step of every node against it.</summary>
internal sealed class Checker
{
    private static readonly byte[] LeaseFiles = System.Text.Encoding.UTF8.GetBytes(LeaseId.Directory);
    private readonly World _world;
    private readonly StateMachine _machine;
    private readonly List<AppliedSlot> _slots = [];
    private readonly List<ConfigurationChange> _configurations;
    private readonly Votes _votes = new();
    private readonly Stamps _stamps = new();
    private readonly KeptHistory _kept;
    private readonly Dictionary<int, Slot> _seen = [];
    private readonly Dictionary<int, Slot> _decidedAtStart = [];

    public Checker(World world, List<byte[]> genesis)
    {
        _world = world;
        var snapshot = SnapshotCodec.Decode(genesis);
        _machine = StateMachine.Restore(snapshot, new StateMachineOptions { History = 1, Requests = world.Options.Requests, Format = World.Newer });
        _configurations = [.. snapshot.Configurations];
        Model = new Model(snapshot.View, world.Options.Requests);
        _kept = new(world.Options.State, snapshot.Revision.Value);
        Loyalty = new(world);
        Rebalancing = new(world);
        Assignments = new(world);
        _slots.Add(
            new([], snapshot.ChainHash, snapshot.Revision.Value, new Slot(1), snapshot.View.VersionBytes, _machine.Checksum));
    }

    public Model Model { get; }

    public LeaderStickiness Loyalty { get; }

    public Rebalancing Rebalancing { get; }

    public VoteAssignments Assignments { get; }

    /// <summary>Gets the state after the last decided slot.</summary>
    public StoreView Current => _machine.Current;

    /// <summary>
    /// Gets the last slot for which a voter change was proposed. Above <see cref="Applied"/> it may still be decided.
    /// </summary>
    public Slot LastVoterChange { get; private set; }

    public Slot Applied => new(_slots.Count - 1);

    /// <summary>Gets the highest acknowledged revision. Operations that start now must observe it.</summary>
    public long Acknowledged { get; private set; }

    public void Acknowledge(long revision) => Acknowledged = Math.Max(Acknowledged, revision);

    /// <summary>Gets the number of snapshots that were requested to repair a disk.</summary>
    public int Repairs { get; private set; }

    /// <summary>Records such a snapshot.</summary>
    public void RepairRequested(Revision revision)
    {
        Repairs++;
        AllowLossOfHistory(revision);
    }

    /// <summary>Records a snapshot that need not precede the history.</summary>
    public void AllowLossOfHistory(Revision revision) => _kept.ReplacedTo = Math.Max(_kept.ReplacedTo, revision.Value);

    /// <summary>Determines whether a node's disk is erased up to the last decided purge.</summary>
    public bool HasErased(SimNode node) =>
        _slots[(int)node.ErasedTo.Value].Revision >= Current.Get(ControlPaths.PurgedVersions).Revision.Value;

    /// <summary>Returns the size of the decided batches after a slot.</summary>
    public long LogBytesAfter(Slot slot) => _slots.Skip((int)slot.Value + 1).Sum(decided => (long)decided.Batch.Length);

    public VotingConfiguration Configuration(Slot slot) => ChangeFor(slot).Configuration;

    /// <summary>Called with the previous voters when the first slot of a new configuration is decided.</summary>
    public Action<VotingConfiguration>? VotersReplaced { get; set; }

    /// <summary>Called when a leader proposes to grant or revoke a lease.</summary>
    public Action<SimNode>? LeaseProposed { get; set; }

    public VotingConfiguration LatestConfiguration => _configurations[^1].Configuration;

    public bool IsLatestConfigurationInForce => _configurations[^1].From <= Applied.Next;

    /// <summary>Returns the configurations in force at <paramref name="from"/> or later, including the newest.</summary>
    public IEnumerable<VotingConfiguration> ConfigurationsFrom(Slot from)
    {
        var first = _configurations.FindLastIndex(change => change.From <= from.Next);
        return _configurations[Math.Max(first, 0)..].Select(change => change.Configuration);
    }

    /// <summary>Records a vote that a node had acknowledged before the run began.</summary>
    public void Planted(SimNode node, AcceptedEntry entry)
    {
        _votes.Proposed(entry);
        _votes.Answered(node, new Accepted(entry.Ballot, entry.Slot));
    }

    /// <summary>Checks that a restarted node still honors its earlier replies.</summary>
    public void Started(SimNode node, PersistedState persisted)
    {
        _votes.Started(node, persisted);
        Loyalty.Forget(node);
        Rebalancing.Started(node);
        _seen[node.Index] = Slot.Zero;
        _decidedAtStart[node.Index] = Slot.Max(persisted.DecidedTo, persisted.DamagedSnapshot ?? Slot.Zero);
        CheckApplied(node);
    }

    /// <summary>Checks a node after it has processed an input.</summary>
    public void Stepped(SimNode node, Message? reply)
    {
        _votes.Stepped(node, reply);
        CheckApplied(node);
    }

    /// <summary>Checks a message that a node sends to a peer or to itself.</summary>
    public void Sent(SimNode node, Outgoing message)
    {
        Rebalancing.Sent(node, message);

        // A new ballot's promise must be durable locally before a peer sees it. Votes.Started checks this at restart.
        if (message is { Message: Prepare prepare } && message.To != node.Id)
        {
            _votes.Drawn(node, prepare.Ballot);
        }
        else if (message.Message is Accept accept)
        {
            var slot = accept.Entry.Slot;
            _votes.Proposed(accept.Entry);
            _stamps.Proposed(node, accept.Entry);
            if (LeaseProposed is not null && accept.Entry.Batch.AsSpan().IndexOf(LeaseFiles) >= 0)
            {
                LeaseProposed(node);
            }

            if (slot > LastVoterChange && IsVoterChange(accept.Entry.Batch))
            {
                LastVoterChange = slot;
            }

            SimFailure.Require(
                slot - Applied <= _world.Options.Alpha,
                "alpha", $"node {node.Index} proposed in slot {slot}, more than alpha slots ahead");
            RequireBarrier(node, ChangeFor(slot));
            SimFailure.Require(
                Configuration(slot).Contains(message.To),
                "configuration", $"node {node.Index} asked the non-voter {message.To} to vote in slot {slot}");
        }
    }

    public void Answered(SimNode node, Message reply)
    {
        _votes.Answered(node, reply);
        if (reply is not Fetched fetched)
        {
            return;
        }

        for (var i = 0; i < fetched.Entries.Length; i++)
        {
            var entry = fetched.Entries[i];
            SimFailure.Require(
                entry.Slot <= Applied && _slots[(int)entry.Slot.Value].Batch.AsSpan().SequenceEqual(entry.Batch),
                "fetched", $"node {node.Index} served a batch for slot {entry.Slot} that was not decided");
            SimFailure.Require(
                entry.Slot - fetched.Entries[0].Slot == i,
                "fetched", $"node {node.Index} served a page with a gap before slot {entry.Slot}");
        }
    }

    /// <summary>Checks that a completed command is in the log with the same outcome.</summary>
    public void Completed(Grains.RequestId id, CommandOutcome outcome, Slot slot, long floor)
    {
        SimFailure.Require(
            slot <= Applied,
            "lost write", $"request {id} was acknowledged in slot {slot}, but the last applied slot is {Applied}");
        if (outcome.Error == DoozerErrorCode.OutcomeUnknown)
        {
            return;
        }

        SimFailure.Require(
            Model.TryGetAnswer(id, out var expected) && expected.Error == outcome.Error && expected.Revision == outcome.Revision && expected.TimeMs == outcome.TimeMs,
            "outcome",
            $"request {id} returned {outcome} instead of {expected}");
        SimFailure.Require(
            outcome.Revision.Value >= floor,
            "real time", $"request {id} returned {outcome} after revision {floor} was acknowledged");
        Acknowledge(outcome.Revision.Value);
    }

    private ConfigurationChange ChangeFor(Slot slot)
    {
        var at = _configurations.Count - 1;
        while (_configurations[at].From > slot)
        {
            at--;
        }

        return _configurations[at];
    }

    /// <summary>
    /// Checks that new voters decide nothing until a quorum of them holds all earlier slots. Otherwise only the old voters, which
    /// may now leave, would know what was decided.
    /// </summary>
    private void RequireBarrier(SimNode node, ConfigurationChange change) => SimFailure.Require(
        Applied >= change.From
            || change.Configuration.IsQuorum(voter => StoredTo(_world.Find(voter)!.Index).Next >= change.From),
        "reconfiguration barrier",
        $"node {node.Index} proposed to the voters of slot {change.From} before a quorum had caught up");

    // A node that restarts with damaged data has applied less than it had stored when it answered the leader.
    private Slot StoredTo(int node) => Slot.Max(_seen.GetValueOrDefault(node), _decidedAtStart.GetValueOrDefault(node));

    private static bool IsVoterChange(byte[] batch) =>
        batch.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(ControlFiles.VotersDirectory)) >= 0;

    private void CheckApplied(SimNode node)
    {
        if (node.Replica?.Machine is not { } machine)
        {
            return;
        }

        var seen = _seen[node.Index];
        var applied = node.Replica.Applied;
        SimFailure.Require(
            applied >= seen, "applied prefix", $"node {node.Index} lowered its applied slot from {seen} to {applied}");
        if (applied == seen && seen != Slot.Zero)
        {
            return;
        }

        var log = node.Replica.Acceptor.Log;
        for (var slot = Slot.Max(seen, Slot.Max(machine.BaseSlot, log.TruncatedTo)).Next; slot <= applied; slot = slot.Next)
        {
            var entry = log[slot] ?? node.Find(slot);
            SimFailure.Require(entry is not null, "log", $"node {node.Index} applied slot {slot} but has no log entry for it");
            CheckSlot(node, entry!);
        }

        _seen[node.Index] = applied;
        SimFailure.Require(
            applied <= Applied,
            "applied prefix", $"node {node.Index} applied slot {applied}, beyond the last decided slot {Applied}");
        var expected = _slots[(int)applied.Value];
        SimFailure.Require(
            machine.ChainHash == expected.ChainHash,
            "chain hash", $"node {node.Index} has a different chain hash after slot {applied}");
        SimFailure.Require(
            machine.Current.Revision.Value == expected.Revision,
            "revision", $"node {node.Index} is at revision {machine.Current.Revision} instead of {expected.Revision}");
        SimFailure.Require(
            node.Replica.Voters!.Equals(Configuration(applied.Next)), "configuration",
            $"node {node.Index} has voters {node.Replica.Voters} for slot {applied.Next}, not {Configuration(applied.Next)}");
        SimFailure.Require(
            machine.Current.VersionBytes == expected.VersionBytes,
            "versions", $"node {node.Index} retains other versions than the log produces after slot {applied}");
        _kept.Require(node, machine);
        SimFailure.Require(
            machine.Checksum == expected.Checksum,
            "state checksum", $"node {node.Index} has a different checksum after slot {applied}");
    }

    private void CheckSlot(SimNode node, AcceptedEntry entry)
    {
        if (entry.Slot > Applied)
        {
            First(node, entry);
            return;
        }

        SimFailure.Require(
            _slots[(int)entry.Slot.Value].Batch.AsSpan().SequenceEqual(entry.Batch),
            "one batch per slot", $"node {node.Index} applied a different batch in slot {entry.Slot}");
    }

    /// <summary>Checks that a slot applied for the first time is decided.</summary>
    private void First(SimNode node, AcceptedEntry entry)
    {
        var configuration = Configuration(entry.Slot);
        SimFailure.Require(
            _votes.IsDecided(entry, configuration),
            "decided", $"node {node.Index} applied slot {entry.Slot} without votes from a majority of {configuration}");
        var before = Current;
        var outcomes = _machine.Apply(entry.Slot, entry.Batch);
        if (IsVoterChange(entry.Batch))
        {
            Rebalancing.Decided(entry, outcomes);
        }

        _machine.ForgetBelow(entry.Slot);
        var changes = Model.Events.Count;
        _stamps.Decided(entry.Batch);
        Model.Apply(entry.Slot, entry.Batch, outcomes, _stamps.NowMs);
        _kept.Apply(entry.Slot, entry.Batch, outcomes);
        SimFailure.Require(
            _machine.Current.Revision.Value == Model.Revision,
            "state machine", $"the revision differs from the model after slot {entry.Slot}");
        _slots.Add(
            new(entry.Batch, _machine.ChainHash, Model.Revision, entry.Slot, _machine.Current.VersionBytes, _machine.Checksum));
        if (_configurations.FindIndex(change => change.From == entry.Slot) is var replaced and > 0)
        {
            VotersReplaced?.Invoke(_configurations[replaced - 1].Configuration);
        }

        _world.Holders.Changed(Model.Events, changes);
        var voters = Model.Files.Voters();
        SimFailure.Require(
            voters is not null && voters.Voters.All(voter => _world.Find(voter) is not null),
            "voters", $"after slot {entry.Slot} not every voter is a node of this cluster: {voters}");
        if (!voters!.Equals(_configurations[^1].Configuration))
        {
            _configurations.Add(new(entry.Slot + _world.Options.Alpha, voters));
            _world.Trace.Add("voters", node.Index, detail: voters.ToString());
            Assignments.Changed(before, Current);
        }
    }

    private sealed record AppliedSlot(byte[] Batch, ulong ChainHash, long Revision, Slot Slot, long VersionBytes, ulong Checksum);
}
