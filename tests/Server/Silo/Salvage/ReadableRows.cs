using Microsoft.Data.Sqlite;

namespace Doozer.Silo.Tests;

/// <summary>The rows of one store that plain SQL can read from a journal. It shares no code with the recovery.</summary>
internal sealed class ReadableRows
{
    private readonly Dictionary<string, object[]> _rows = [];

    /// <param name="directory">The data directory.</param>
    /// <param name="number">The store's index in <see cref="SalvageCluster.Stores"/>.</param>
    /// <param name="intact">The rows before the damage. A row that differs from them counts as unreadable.</param>
    public ReadableRows(string directory, int number, ReadableRows? intact = null)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(directory, "journal.db")};Pooling=False");
        connection.Open();
        var store = $"store = '{SalvageCluster.Stores[number]}'";
        Add("marks", $"SELECT truncated, decided, round FROM acceptor WHERE {store}");
        Add("head", $"SELECT slot, chunks FROM snapshot_head WHERE {store}");
        Add("chunks", $"SELECT group_concat(hex(bytes) || checksum) FROM snapshot WHERE {store}");
        for (var slot = 1; slot <= SalvageCluster.Slots; slot++)
        {
            Add($"{slot}", $"SELECT decided, round, hex(batch) FROM log WHERE id = ({number} << 44) + {slot}");
        }

        void Add(string name, string sql)
        {
            if (TryRead(connection, sql) is { } row && (intact is null || intact._rows[name].SequenceEqual(row)))
            {
                _rows[name] = row;
            }
        }
    }

    private long? Snapshot => _rows.ContainsKey("chunks") ? Number("head") : null;

    private long Decided => Enumerable.Range(1, SalvageCluster.Slots).Where(Has)
        .Select(slot => Number($"{slot}")).Append(Number("marks", 1)).Max() ?? 0;

    /// <summary>Returns the slot before the first that no journal can supply, or null without a readable snapshot.</summary>
    public static long? FindEnd(List<ReadableRows> journals)
    {
        if (journals.Max(journal => journal.Snapshot) is not { } snapshot)
        {
            return null;
        }

        var decided = journals.ToDictionary(journal => journal, journal => journal.Decided);
        var proven = journals.Max(journal => Math.Max(decided[journal], journal.Number("head") ?? 0));
        var next = (int)snapshot + 1;
        while (journals.Exists(journal => journal.Has(next) && (IsDecision(journal) || IsWinningVote(journal))) || HasMajority())
        {
            next++;
        }

        return next - 1;

        bool IsDecision(ReadableRows journal) => next <= decided[journal] && !journal.MayHaveLost(next);

        bool HasMajority() => journals.Where(journal => journal.Has(next))
            .CountBy(journal => journal.Number($"{next}", 1)!.Value).Any(round => round.Value >= 2);

        bool IsWinningVote(ReadableRows journal) => next > proven && journal.Number($"{next}", 1) == 2;
    }

    private static object[]? TryRead(SqliteConnection connection, string sql)
    {
        try
        {
            using var command = new SqliteCommand(sql, connection);
            using var reader = command.ExecuteReader();
            return reader.Read() ? [.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetValue)] : null;
        }
        catch (SqliteException)
        {
            // The row is on a damaged page, or below one.
            return null;
        }
    }

    // A row looks like a losing vote if both the snapshot and a new leader may lie between it and every mark that covers it.
    private bool MayHaveLost(int slot)
    {
        var round = Number($"{slot}", 1);
        if (slot > Number("head") || Decided <= Number("head") || round == Number("marks", 2))
        {
            return false;
        }

        return !Enumerable.Range(1, SalvageCluster.Slots).Where(other => Has(other) && Number($"{other}") >= slot)
            .Any(other => Number($"{other}") <= Number("head") || Number($"{other}", 1) == round);
    }

    // A row counts only if a readable record shows that it was not truncated.
    private bool Has(int slot) => _rows.ContainsKey($"{slot}") && slot > (Number("marks") ?? Number("head"));

    private long? Number(string row, int column = 0) => (long?)_rows.GetValueOrDefault(row)?[column];
}
