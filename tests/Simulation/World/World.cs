using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>The complete state of one run.</summary>
internal sealed class World
{
    /// <summary>The format of a future version.</summary>
    public const int Newer = StoreFormat.Newest + 1;

    /// <summary>The number of nodes, including lost ones, above which none is replaced.</summary>
    public const int MaxNodes = 12;

    private readonly Dictionary<NodeId, SimNode> _byId = [];     // only ever looked up by key
    private readonly DeterministicRandom _random;

    public World(ulong seed, InjectedBug bug, bool verbose, SimOptions? options = null)
    {
        _random = new DeterministicRandom(seed);
        Seed = seed;
        InjectedBug = bug;
        var drawn = SimOptions.Draw(_random.Fork());
        Options = options ?? drawn;
        Trace = new Trace(Queue, verbose);
        History = new ClientHistory(Queue);
        Network = new Network(this, _random.Fork());
        Mangler = new Mangler(this);
        HangUps = new Disconnects(this);
        Holders = new LeaseChecker(this);
        Ledger = new Ledger(this);
        var genesis = CreateNodes();
        Checker = new Checker(this, genesis);
        Start(genesis);
    }

    public ulong Seed { get; }

    /// <summary>Gets whether a client writes expiring files.</summary>
    public bool HasExpiringFiles => Seed % 5 == 4 || InjectedBug == InjectedBug.DeadlinesKnownOnlyToLeader;

    /// <summary>Gets whether a client purges. An operator's mistake would delete the file that records that.</summary>
    public bool HasPurges =>
        !Options.Mistakes && (InjectedBug == InjectedBug.ErasureNotResumed || (InjectedBug == InjectedBug.None && Seed % 3 == 2));

    /// <summary>Gets whether old values leave memory. Only runs with limited resources have large enough values.</summary>
    public bool HasOldValueFiles => Options.HasLimitedResources && InjectedBug == InjectedBug.None;

    /// <summary>Gets or sets whether a read of an old value has failed on any node.</summary>
    public bool HasLostOldValues { get; set; }

    /// <summary>Gets whether the nodes start from an <see cref="OldLog"/>, in a store whose members have recorded no format.</summary>
    public bool HasOldLog => Options.Upgrades && Seed % 2 == 0;

    public InjectedBug InjectedBug { get; }

    public SimOptions Options { get; }

    public EventQueue Queue { get; } = new();

    public Trace Trace { get; }

    public Network Network { get; }

    public Mangler Mangler { get; }

    public Disconnects HangUps { get; }

    public Checker Checker { get; }

    public Ledger Ledger { get; }

    /// <summary>Gets the checker of the clients' view of their leases.</summary>
    public LeaseChecker Holders { get; }

    /// <summary>Gets the history that the clients observed.</summary>
    public ClientHistory History { get; }

    /// <summary>Gets whether only the checker of <see cref="History"/> detects stale reads, to prove that it can.</summary>
    public bool OnlyHistory { get; init; }

    /// <summary>Called at every durable or externally visible step of a host. Returns true if the node crashed there.</summary>
    public Func<SimNode, string, bool>? Step { get; set; }

    public List<SimNode> Nodes { get; } = [];

    public SimNode? Find(NodeId id) => _byId.GetValueOrDefault(id);

    public bool DiesAt(SimNode node, string step) => Step is not null && Step(node, step);

    public DeterministicRandom Fork() => _random.Fork();

    /// <summary>
    /// May crash a node right after it joins or catches up under load, where consensus systems tend to lose data.
    /// </summary>
    public void Installed(SimNode node)
    {
        if (Options.Crashes && !Network.Calm && _random.Chance(300))
        {
            node.RunLater(_random.Between(0, 20_000), () =>
            {
                node.Crash();
                Queue.After(_random.Between(1_000, 1_000_000), node.Restart);
            });
        }
    }

    /// <summary>Adds a node with an empty disk, which then joins.</summary>
    public SimNode AddSpare(bool isInMemory = false, bool isStandby = false, string? address = null)
    {
        var node = Create(isInMemory, isStandby, address);
        node.Start();
        node.Transfers.Join();
        return node;
    }

    private SimNode Create(bool isInMemory, bool isStandby = false, string? address = null)
    {
        var node = new SimNode(this, Nodes.Count, _random.NodeId(), _random.Fork())
        {
            IsInMemory = isInMemory,
            IsStandby = isStandby,
            Address = address ?? $"a{Nodes.Count}",
        };
        Nodes.Add(node);
        _byId.Add(node.Id, node);
        return node;
    }

    private List<byte[]> CreateNodes()
    {
        for (var i = 0; i < Options.InitialVoters; i++)
        {
            Create(isInMemory: i < Options.MemoryVoters);
        }

        var commands = ControlFiles.Genesis("local", Nodes[0].Id, "a0", "h0", "v").ToList();
        for (var i = 1; i < Nodes.Count; i++)
        {
            commands.Add(Set(ControlFiles.NodeFile(Nodes[i].Id, "addr"), $"a{i}"));
            commands.Add(Set($"/ctl/cal/{i}", Nodes[i].Id.Value));
        }

        commands.AddRange(
            Nodes.Where(node => node.IsInMemory).Select(node => Set(ControlFiles.NodeFile(node.Id, "in-memory"), "true")));
        if (!HasOldLog)
        {
            commands.AddRange(Nodes.Select(node => Set(ControlFiles.NodeFile(node.Id, StoreFormat.FileName), $"{node.Format}")));
        }

        // Create spare voter slots for the operator. A leader that assigns votes creates its own.
        for (var i = Nodes.Count; i < 6 && Options.AutomaticVoters == 0; i++)
        {
            commands.Add(Set($"/ctl/cal/{i}", ""));
        }

        // Versions enlarge every snapshot, so only some runs have them.
        if (Seed % 10 == 7 || InjectedBug == InjectedBug.SnapshotOmitsVersions)
        {
            commands.Add(VersionChecker.Enable);
        }

        var state = Options.ForReplica(0).State;
        var machine = StateMachine.CreateGenesis(commands, state);
        var voters = new ConfigurationChange(new Slot(1), new VotingConfiguration(Nodes.Select(node => node.Id)));
        return [.. SnapshotCodec.Encode(machine.CaptureAt(Slot.Zero), [voters], SnapshotHost.ChunkBytes)];
    }

    private void Start(List<byte[]> genesis)
    {
        if (HasOldLog)
        {
            new OldLog(this, _random.Fork()).Plant();
        }

        if (Options.ForgedPromise)
        {
            Nodes[0].Disk.Forge(new(long.MaxValue - 3, Nodes[^1].Id));
        }

        foreach (var node in Nodes.ToList())
        {
            node.Disk.SaveSnapshot(Slot.Zero, genesis);
            node.Registered = true;
            node.Start();
            node.Transfers.Join();
        }
    }

    private static Command Set(string path, string text) =>
        new(null, WriteKind.Set, path, Encoding.UTF8.GetBytes(text), Revision.Missing);
}
