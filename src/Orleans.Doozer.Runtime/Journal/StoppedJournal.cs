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

    /// <summary>Replays a store up to its first missing or damaged entry; see <see cref="SurvivingReplica"/>.</summary>
    /// <exception cref="JournalException">The snapshot is damaged, so there is no intact prefix.</exception>
    public (StoreView Store, Revision Decided) Replay(string store) => Read(reader =>
    {
        var head = reader.Head(store)!;
        var snapshot = SnapshotCodec.Decode(Enumerable.Range(0, (int)head.Chunks).Select(chunk => reader.Chunk(head, chunk)));

        // The marks depend on the newest log row, which may be unreadable although earlier ones are intact.
        var row = UnlessDamaged(() => reader.Marks(store))
            ?? UnlessDamaged(() => reader.AcceptorRows().FirstOrDefault(found => found.Store == store));
        var persisted = PersistedState.Empty;
        if (row is not null)
        {
            persisted = persisted with { DecidedTo = row.Marks.DecidedTo, Entries = ReadPrefix(reader, row, head.Slot.Next) };
        }

        var replayed = SurvivingReplica.Replay(snapshot, persisted);
        if (replayed.Store.Position < persisted.DecidedTo)
        {
            Damage ??= new JournalException(
                $"The journal in '{directory.Path}' is damaged: slot {replayed.Store.Position.Next} of store '{store}' cannot be "
                + "read. Start the node while another one with that slot runs, and it repairs itself. If there is none, "
                + JournalErrors.SalvageAdvice)
            { Cause = JournalFailure.Damage };
        }

        return replayed;
    });

    private IEnumerable<AcceptedEntry> ReadPrefix(SqliteReader reader, AcceptorRow store, Slot from)
    {
        using var entries = reader.Entries(store, from).GetEnumerator();
        while (UnlessDamaged(entries.MoveNext))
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

    private T Read<T>(Func<SqliteReader, T> read)
    {
        try
        {
            using var connection = JournalDatabase.OpenReader(directory.Path, isDamaged: directory.Damage is not null);
            return read(new SqliteReader(connection, directory.Path));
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
