using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Tests.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Doozer.Silo.Tests;

/// <summary>
/// The journals of three stopped nodes with two stores, in which slot N writes the file /N. In each store, two nodes have all
/// acknowledged writes, and have not recorded the last decisions. The third is a deposed leader, whose last votes lost.
/// </summary>
internal sealed class SalvageCluster : IDisposable
{
    public const int Slots = 120;
    public static readonly string[] Stores = ["default", "state"];

    private const int LastSlotOfDeposed = 60;
    private const int SlotsPerCommit = 4;
    private readonly ScratchDirectory _scratch = new();
    private readonly List<NodeId> _voters = [];

    public string[] Directories => [_scratch.Below("0"), _scratch.Below("1"), _scratch.Below("2")];

    /// <summary>Returns an acknowledged value. Some need overflow pages.</summary>
    public static string ValueOf(string store, int slot) => $"{store} {slot}".PadRight(slot % 25 == 0 ? 6000 : 300, 'x');

    /// <summary>Writes the journals. Node 2 was the leader of the default store, and node 0 that of the other.</summary>
    public async Task WriteAsync()
    {
        foreach (var directory in Directories)
        {
            await using var created = new OpenJournal(directory);
            _voters.Add(created.Directory.Node);
        }

        foreach (var (node, directory) in Directories.Index())
        {
            await using var open = new OpenJournal(directory);
            await open.Directory.AdoptClusterAsync("cluster", default);
            await WriteStoreAsync(open.Journal, Stores[0], snapshotAt: 40 - (20 * node), isDeposed: node == 2);
            await WriteStoreAsync(open.Journal, Stores[1], snapshotAt: 35 * node, isDeposed: node == 0);
        }
    }

    /// <summary>Merges all directories, as a recovery of one node does.</summary>
    public Survivors Read(int node)
    {
        var survivors = Directories.SelectMany(directory => new[] { "--survivor", directory });
        var parsed = SiloCommandLine.Create().Parse(["recover", "--intact-prefix", .. survivors]);
        using var own = DataDirectory.OpenForReading(Directories[node]);
        return Survivors.Read(own, new(own), SiloCommandLine.Read(parsed, TestSettings.Of()));
    }

    public void Dispose() => _scratch.Dispose();

    public static byte[] BatchOf(int slot, string value) => BatchCodec.Encode(
        [CommandCodec.Encode(new(null, WriteKind.Set, $"/{slot}", Encoding.UTF8.GetBytes(value), Revision.Clobber))]);

    private async Task WriteStoreAsync(SqliteJournal journal, string store, int snapshotAt, bool isDeposed)
    {
        var machine = new StateMachine(new());
        for (var slot = 1; slot <= snapshotAt; slot++)
        {
            machine.Apply(new(slot), BatchOf(slot, ValueOf(store, slot)));
        }

        var chunks = SnapshotCodec.Encode(machine.CaptureAt(machine.Applied), [new(new(1), new(_voters))], 8192);
        await journal.SaveSnapshotAsync(store, machine.Applied, chunks, default);
        await journal.AppendAsync(store, new PromiseWrite(new(1, NodeA)), Truncate(snapshotAt / 2));
        await VoteAsync(1, LastSlotOfDeposed, round: 1, slot => ValueOf(store, slot));
        if (isDeposed)
        {
            await VoteAsync(LastSlotOfDeposed + 1, SlotsPerCommit, round: 1, _ => "never decided");
            return;
        }

        await journal.AppendAsync(store, new PromiseWrite(new(2, NodeA)));
        await VoteAsync(LastSlotOfDeposed + 1, Slots - LastSlotOfDeposed, round: 2, slot => ValueOf(store, slot));

        async Task VoteAsync(int first, int count, int round, Func<int, string> valueOf)
        {
            foreach (var slots in Enumerable.Range(first, count).Chunk(SlotsPerCommit))
            {
                var votes = slots.Select(slot => Accept(slot, round, BatchOf(slot, valueOf(slot))));
                await journal.AppendAsync(store, [.. votes, Decided(slots[0] - 1)]);
            }
        }
    }
}
