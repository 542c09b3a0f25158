using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>Reads as much as is intact from the journal of a stopped node, without changing it.</summary>
internal sealed class StoppedJournal(DataDirectory directory)
{
    /// <summary>Gets the first damage that was found, or null. After any, a store may lack acknowledged writes.</summary>
    public JournalException? Damage { get; private set; } = directory.Damage;

    /// <summary>Lists the stores of which the node has a copy.</summary>
    /// <exception cref="JournalException">The journal is damaged, and no snapshot can be found.</exception>
    public List<string> ListStores()
    {
        var stores = Read(reader => reader.Heads().Select(head => head.Store).Order(StringComparer.Ordinal).ToList());
        if (Damage is not null && stores.Count == 0)
        {
            throw JournalErrors.NoIntactPrefix(directory.Path, Damage);
        }

        return stores;
    }

    /// <inheritdoc cref="IJournal.GetRecord"/>
    public byte[]? GetRecord(string name) => Read(reader => reader.Record(name));

    /// <summary>Replays a store up to the first entry that no journal has intact; see <see cref="SurvivingReplica"/>.</summary>
    /// <param name="journals">Journals of one cluster that all have the store.</param>
    /// <param name="store">The store.</param>
    /// <exception cref="JournalException">The newest snapshot is damaged, so there is no intact prefix.</exception>
    public static (StoreView Store, Revision Decided) Replay(IReadOnlyList<StoppedJournal> journals, string store)
    {
        var newest = journals.MaxBy(journal => journal.Read(reader => reader.Head(store)!.Slot))!;
        var snapshot = newest.ReadSnapshot(store);
        var logs = journals.Select(journal => journal.ReadLog(store, snapshot.Slot.Next)).ToList();
        var replayed = SurvivingReplica.Replay(snapshot, logs);
        foreach (var (journal, log) in journals.Zip(logs))
        {
            if (replayed.Store.Position < log.DecidedTo)
            {
                journal.RecordLoss(store, replayed.Store.Position.Next);
            }
        }

        return replayed;
    }

    private void RecordLoss(string store, Slot slot) => Damage ??= new JournalException(
        $"The journal in '{directory.Path}' is damaged: slot {slot} of store '{store}' cannot be "
        + "read. Start the node while another one with that slot runs, and it repairs itself. If there is none, "
        + JournalErrors.SalvageAdvice)
    { Cause = JournalFailure.Damage };

    private StoreSnapshot ReadSnapshot(string store) => Read(reader =>
    {
        var head = reader.Head(store)!;
        return SnapshotCodec.Decode(Enumerable.Range(0, (int)head.Chunks).Select(chunk => reader.Chunk(head, chunk)));
    });

    private PersistedState ReadLog(string store, Slot from)
    {
        // The marks depend on the newest log row, which may be unreadable although earlier ones are intact.
        var row = Read(reader => UnlessDamaged(() => reader.Marks(store))
            ?? UnlessDamaged(() => reader.AcceptorRows().FirstOrDefault(found => found.Store == store)));
        return row is null
            ? PersistedState.Empty
            : PersistedState.Empty with { DecidedTo = row.Marks.DecidedTo, Entries = ReadPrefix(row, from) };
    }

    private IEnumerable<AcceptedEntry> ReadPrefix(AcceptorRow store, Slot from)
    {
        using var connection = Explain(Connect);
        using var entries = new SqliteReader(connection, directory.Path).Entries(store, from).GetEnumerator();
        while (Explain(() => UnlessDamaged(entries.MoveNext)))
        {
            yield return entries.Current;
        }
    }

    // In a journal that has passed the verification, such an exception is a read error, and must not shorten the result.
    private T? UnlessDamaged<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (directory.Damage is not null
            && (error is JournalException || (error is SqliteException sqlite && JournalErrors.MayBeCorruption(sqlite))))
        {
            return default;
        }
    }

    private SqliteConnection Connect() => JournalDatabase.OpenReader(directory.Path, isDamaged: directory.Damage is not null);

    private T Read<T>(Func<SqliteReader, T> read) => Explain(() =>
    {
        using var connection = Connect();
        return read(new SqliteReader(connection, directory.Path));
    });

    /// <summary>Runs a read, and gives its failure a message that names this journal and the remedy.</summary>
    private T Explain<T>(Func<T> read)
    {
        try
        {
            return read();
        }
        catch (SqliteException error) when (directory.Damage is null)
        {
            throw JournalErrors.From(error, directory.Path);
        }
        catch (Exception error) when (error is SqliteException or JournalException)
        {
            throw JournalErrors.NoIntactPrefix(directory.Path, error);
        }
    }
}
