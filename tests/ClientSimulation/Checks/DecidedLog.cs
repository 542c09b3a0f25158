using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// The reference state and the complete history. It applies each slot as soon as any node records it as decided.
/// </summary>
internal sealed class DecidedLog
{
    private static readonly StateMachineOptions Options = new() { History = 10_000, Requests = 10_000 };
    private readonly World _world;
    private readonly StateMachine _machine;
    private Revision _next;

    public DecidedLog(World world)
    {
        _world = world;
        var nodes = world.Nodes.Select(node => node.Id).ToArray();
        var commands = nodes.Select(ControlFiles.RecordFormat).Concat(nodes.Select(node =>
            new Command(null, WriteKind.Set, ControlFiles.NodeFile(node, "addr"), "host:8046"u8.ToArray(), Revision.Missing)));
        var state = StateMachine.CreateGenesis([.. commands], Options).CaptureAt(Slot.Zero);
        Genesis = [.. SnapshotCodec.Encode(state, [new ConfigurationChange(new(1), new VotingConfiguration([.. nodes]))])];
        _machine = StateMachine.Restore(SnapshotCodec.Decode(Genesis), Options);
        _next = State.Revision.Next;
        TransactionEnds.Add(State.Revision);
    }

    /// <summary>The snapshot that every node starts from.</summary>
    public byte[][] Genesis { get; }

    public StoreView State => _machine.Current;

    public Revision Oldest => _machine.History.Oldest;

    public List<DoozerEvent> Changes { get; } = [];

    /// <summary>Gets the store's revision after each transaction, in order.</summary>
    public List<Revision> TransactionEnds { get; } = [];

    public void CatchUp(Disk disk)
    {
        foreach (var entry in disk.ReadDecided(Node.StoreName, _machine.Applied.Next, new(long.MaxValue), int.MaxValue))
        {
            var outcomes = _machine.Apply(entry.Slot, entry.Batch);
            TransactionEnds.AddRange(outcomes.Where(outcome => !outcome.Duplicate).Select(outcome => outcome.Revision));
        }

        while (_next <= State.Revision)
        {
            var page = _machine.History.Read(_next, 1000);
            _next = page.Next;
            foreach (var change in page.Events)
            {
                _world.Note($"  {change.Revision} {change.Kind} {change.Path} {change.Text}");
                Changes.Add(change);
                _world.Turns.Changed(change);
                if (JobFiles.Find(change.Path) is var (job, _) && !_world.Turns.Covers(job))
                {
                    _world.Jobs.Changed(change);
                    _world.Claims.Changed(change);
                    _world.Retries.Changed(change);
                }

                _world.Locks.Changed(change);
            }
        }
    }
}
