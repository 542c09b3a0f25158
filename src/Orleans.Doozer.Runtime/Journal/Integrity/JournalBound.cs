using System.Runtime.InteropServices;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// A lower bound on a journal's contents. It describes them instead of counting commits, so it also reveals a missing row,
/// and stays valid if an earlier version, which does not maintain it, writes to the journal.
/// </summary>
internal sealed class JournalBound(NodeId node)
{
    public NodeId Node => node;

    /// <summary>Gets or sets the value of <see cref="JournalRecords.Writes"/>.</summary>
    public long RecordWrites { get; set; }

    /// <summary>Gets the names of the records, which are never deleted.</summary>
    public HashSet<string> Records { get; } = new(StringComparer.Ordinal);

    public Dictionary<string, StoreBound> Stores { get; } = new(StringComparer.Ordinal);

    /// <summary>Summarizes a journal, and thereby verifies every row that cannot be repaired.</summary>
    /// <exception cref="JournalException">Such a row is damaged or missing.</exception>
    public static JournalBound Of(SqliteReader reader, string path)
    {
        var bound = new JournalBound(DataDirectory.ReadNode(reader, path));
        foreach (var name in reader.RecordNames())
        {
            var value = reader.Record(name) ?? throw JournalErrors.Damaged(path, $"record(name '{name}')");
            bound.Records.Add(name);
            if (name == JournalRecords.Writes)
            {
                bound.RecordWrites = JournalRecords.DecodeWrites(value);
            }
        }

        foreach (var head in reader.Heads())
        {
            bound.Store(head.Store).Decide(head.Slot);
        }

        foreach (var row in reader.Acceptors())
        {
            var store = bound.Store(row.Store);
            store.Add(new PromiseWrite(row.Marks.Promised));
            store.Decide(reader.LastDecided(row));
            foreach (var vote in reader.Entries(row, store.DecidedTo.Next))
            {
                store.Add(new AcceptWrite(vote));
            }
        }

        return bound;
    }

    /// <summary>Returns a store's bound, which it adds if necessary.</summary>
    public StoreBound Store(string name) => CollectionsMarshal.GetValueRefOrAddDefault(Stores, name, out _) ??= new();

    /// <summary>Names the first part of this bound that a journal lacks, or returns null if it lacks nothing.</summary>
    public string? FindLoss(JournalBound journal)
    {
        // A recovery, or its rollback, replaces the journal with that of another node.
        if (journal.Node != Node)
        {
            return null;
        }

        foreach (var (name, store) in Stores)
        {
            if (store.FindLoss(journal.Store(name)) is { } loss)
            {
                return $"{loss} of store '{name}'";
            }
        }

        if (Records.Except(journal.Records).FirstOrDefault() is { } record)
        {
            return $"the record '{record}'";
        }

        return journal.RecordWrites < RecordWrites ? "its latest membership or identity record" : null;
    }
}
