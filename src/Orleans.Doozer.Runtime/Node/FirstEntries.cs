using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Writes a new store's first commands to the journal as decided slots. That needs no running replica: the bootstrap node is the
/// only voter, so its durable vote is a decision. A snapshot would not do, because it has no history.
/// </summary>
internal static class FirstEntries
{
    /// <summary>Gets the version that a node publishes.</summary>
    public static string Version { get; } = typeof(FirstEntries).Assembly.GetName().Version?.ToString(3) ?? "0";

    /// <summary>Returns the commands that every store starts with. Each takes one revision.</summary>
    public static IReadOnlyList<Command> Genesis(NodeId self, DoozerOptions options) =>
    [
        .. ControlFiles.Genesis(options.ClusterName, self, options.Address, Environment.MachineName, Version),
        ControlFiles.VersionConfiguration(),
    ];

    /// <summary>Creates a store's first snapshot. In a restored or recovered cluster, it starts above the epoch.</summary>
    /// <param name="clusterId">The store's cluster.</param>
    /// <param name="services">The services of the bootstrap node.</param>
    /// <param name="isRunning">Whether the replica already runs, so that <see cref="CompleteAsync"/> cannot follow.</param>
    public static CapturedState CreateState(string clusterId, ReplicaServices services, bool isRunning)
    {
        List<Command> commands = [.. Genesis(services.Self, services.Options), .. Capabilities(services.Self, services.Options)];
        var epoch = ClusterIncarnation.Parse(clusterId).Epoch;
        if (epoch > 0)
        {
            return Backup.CreateEmptySuccessor(epoch, services.Time.GetUtcNow().ToUnixTimeMilliseconds() * 1000, commands);
        }

        var machine = isRunning ? StateMachine.CreateGenesis(commands, new()) : new StateMachine(new());
        return machine.CaptureAt(Slot.Zero);
    }

    /// <summary>Writes the commands that a store lacks, in one commit. Only its bootstrap node may call it.</summary>
    /// <remarks>Earlier versions committed each command separately, so a crash may have left any prefix.</remarks>
    public static async Task CompleteAsync(
        IJournal journal, string store, NodeId self, DoozerOptions options, CancellationToken cancellationToken)
    {
        if (journal.LoadSnapshot(store)?.Slot != Slot.Zero)
        {
            return;
        }

        var genesis = Genesis(self, options);
        var (persisted, snapshot) = StoreLoader.Load(journal, store, new());
        if (snapshot is null || FindPrefix(persisted, snapshot, genesis.Count) is not { } prefix)
        {
            return;
        }

        List<Command> commands = [.. genesis.Skip((int)prefix.Current.Revision.Value), .. Capabilities(self, options)];
        var ballot = new Ballot(persisted.Promised.Round + 1, self);
        var votes = commands.Select((command, index) =>
            new AcceptWrite(new(prefix.Applied.Next + index, ballot, BatchCodec.Encode([CommandCodec.Encode(command)]))));
        await journal.CommitAsync(
            store, [new PromiseWrite(ballot), .. votes, new DecidedWrite(prefix.Applied + commands.Count)], cancellationToken);
    }

    // The format precedes the first client's write, so that the write gets a timestamp.
    private static IEnumerable<Command> Capabilities(NodeId self, DoozerOptions options)
    {
        yield return ControlFiles.RecordFormat(self);
        if (options.InMemory)
        {
            var path = ControlFiles.NodeFile(self, NodeFileNames.InMemory);
            yield return new(null, WriteKind.Set, path, "true"u8.ToArray(), Revision.Missing);
        }
    }

    /// <summary>Replays an unfinished bootstrap. Returns null if it is finished, or if the log needs a repair.</summary>
    /// <remarks>No other write can precede the last command, so the revision shows how many exist.</remarks>
    private static StateMachine? FindPrefix(PersistedState persisted, StoreSnapshot snapshot, int commands)
    {
        var machine = StateMachine.Restore(snapshot, new());
        foreach (var entry in persisted.Entries)
        {
            if (machine.Current.Revision.Value >= commands || entry.Slot != machine.Applied.Next)
            {
                return null;
            }

            machine.Apply(entry.Slot, entry.Batch);
        }

        return machine.Current.Revision.Value < commands && machine.Applied >= persisted.DecidedTo ? machine : null;
    }
}
