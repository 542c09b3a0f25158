using System.IO.Hashing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Generates the commits of one store's acceptor, and knows what they acknowledge. It is also an intact peer.</summary>
internal sealed class ModelStore
{
    private readonly StateMachine _machine = new(new());
    private readonly List<AcceptedEntry> _log = [];
    private readonly Random _random;
    private Ballot _promised = Ballot.Zero;

    public ModelStore(string name, Random random)
    {
        Name = name;
        _random = random;
        FirstSnapshot = EncodeSnapshot();
    }

    public string Name { get; }

    public List<byte[]> FirstSnapshot { get; }

    public string State => Describe(_promised, _machine, _log.Skip(Decided));

    private int Decided => (int)_machine.Applied.Value;

    /// <summary>Describes everything that an acceptor must not lose.</summary>
    public static string Describe(Ballot promised, StateMachine machine, IEnumerable<AcceptedEntry> votes) =>
        $"promised {promised}, applied {machine.Applied} to {machine.ChainHash}, votes "
        + string.Join(' ', votes.Select(vote => $"{vote.Slot}/{vote.Ballot}/{XxHash32.HashToUInt32(vote.Batch)}"));

    public Fetched Serve(Fetch fetch) => new(
        [.. _log.Take(Decided).Where(entry => entry.Slot >= fetch.From).Take(3)],
        _machine.Applied, SnapshotNeeded: fetch.From == Slot.Zero, NodeId.None, Ballot.Zero);

    /// <summary>Returns a commit that promises, votes, replaces a vote or decides. It can be repeated.</summary>
    public Action<SqliteStorage> Vote()
    {
        var writes = new List<JournalWrite>();
        if (_promised == Ballot.Zero || _random.Next(10) == 0)
        {
            _promised = new(_promised.Round + 1, JournalTesting.NodeB);
            writes.Add(new PromiseWrite(_promised));
        }
        else if (_log.FindIndex(Decided, entry => entry.Ballot < _promised) is >= 0 and var index)
        {
            _log[index] = NewEntry(index + 1);
            writes.Add(new AcceptWrite(_log[index]));
        }
        else
        {
            foreach (var entry in _log.Skip(Decided).Take(_random.Next(4)))
            {
                _machine.Apply(entry.Slot, entry.Batch);
            }

            _log.Add(NewEntry(_log.Count + 1));
            writes.AddRange([new DecidedWrite(_machine.Applied), new AcceptWrite(_log[^1])]);
        }

        return storage => storage.Write(Name, writes);
    }

    /// <summary>Returns a commit that saves a snapshot and truncates the log. It can be repeated.</summary>
    public Action<SqliteStorage> SaveSnapshot()
    {
        var slot = _machine.Applied;
        var chunks = EncodeSnapshot();
        return storage =>
        {
            var generation = storage.NewGeneration(Name, slot)!.Value;
            foreach (var (index, chunk) in chunks.Index())
            {
                storage.WriteChunk(Name, generation, index, slot, chunk);
            }

            storage.SwitchSnapshot(Name, generation, slot, chunks.Count);
            storage.Write(Name, [new TruncateWrite(slot)]);
        };
    }

    private List<byte[]> EncodeSnapshot()
    {
        ConfigurationChange voters = new(new(1), new([JournalTesting.NodeA, JournalTesting.NodeB]));
        return [.. SnapshotCodec.Encode(_machine.CaptureAt(_machine.Applied), [voters], 6_000)];
    }

    private AcceptedEntry NewEntry(long slot)
    {
        // The largest values need overflow pages.
        var value = new byte[_random.GetItems([20, 100, 100, 1_000, 9_000], 1)[0]];
        _random.NextBytes(value);
        var command = new Command(null, WriteKind.Set, $"/k/{slot % 10}", value, Revision.Clobber);
        return new(new(slot), _promised, BatchCodec.Encode([CommandCodec.Encode(command)]));
    }
}
