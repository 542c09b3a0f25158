using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Compares random writes to three stores against the in-memory journal. Several rows record what is decided, and they
/// must be read together, including after a restart.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SqliteJournalModelTests : IDisposable
{
    private const int Steps = 60;
    private static readonly string[] Stores = ["a", "b", "c"];

    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    /// <summary>The seeds run in parallel, because each write waits for the disk. The test checks the affected store after a
    /// write, and all stores after a restart and at the end.</summary>
    [Fact]
    public Task Journal_RandomWritesAndRestarts_HoldsWhatTheModelHolds() =>
        Parallel.ForEachAsync(Enumerable.Range(1, 24), new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (seed, _) => await RunAsync(seed));

    private async Task RunAsync(int seed)
    {
        var random = new Random(seed);
        var path = _scratch.Below($"{seed}");
        await using var model = new MemoryJournal();
        var open = new OpenJournal(path);
        try
        {
            for (var step = 0; step < Steps; step++)
            {
                var store = Stores[random.Next(Stores.Length)];
                JournalWrite[] writes = [.. Enumerable.Range(0, random.Next(1, 5)).Select(_ => Draw(random, model.Load(store)))];
                await model.AppendAsync(store, writes);
                await open.Journal.AppendAsync(store, writes);
                RequireSame(model, open.Journal, store, $"seed {seed}, step {step}");
                if (random.Next(8) == 0 || step == Steps - 1)
                {
                    await open.DisposeAsync();
                    open = new OpenJournal(path);
                    Array.ForEach(Stores, one => RequireSame(model, open.Journal, one, $"seed {seed}, restart after step {step}"));
                }
            }
        }
        finally
        {
            await open.DisposeAsync();
        }
    }

    private static JournalWrite Draw(Random random, PersistedState state) => random.Next(8) switch
    {
        0 => Promise(random.Next(1, 50)),
        1 => Truncate(state.TruncatedTo.Value + random.Next(0, 4)),
        2 or 3 or 4 => Decided(state.TruncatedTo.Value + random.Next(0, 12)),
        _ => Accept(state.TruncatedTo.Value + random.Next(0, 12), random.Next(1, 50), [(byte)random.Next(256)]),
    };

    private static void RequireSame(MemoryJournal model, SqliteJournal journal, string store, string place)
    {
        var (expected, found) = (model.Load(store), journal.Load(store));
        Assert.Equal(
            (place, store, expected.Promised, expected.TruncatedTo, expected.DecidedTo),
            (place, store, found.Promised, found.TruncatedTo, found.DecidedTo));
        Assert.Equal(Text(expected.Entries), Text(found.Entries));
        var from = expected.TruncatedTo.Next;
        Assert.Equal(Text(model.ReadDecided(store, from, new(1_000), 1_000)), Text(journal.ReadDecided(store, from, new(1_000), 1_000)));
    }

    private static string Text(IEnumerable<AcceptedEntry> entries) =>
        string.Join(' ', entries.Select(entry => $"{entry.Slot}/{entry.Ballot}/{entry.Batch[0]}"));
}
