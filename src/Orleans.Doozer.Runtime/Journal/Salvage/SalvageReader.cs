using Microsoft.Data.Sqlite;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>A connection to a stopped node's journal, on which damage costs only the read that meets it.</summary>
internal sealed class SalvageReader(DataDirectory directory) : IDisposable
{
    private SqliteConnection? _connection;
    private SqliteReader? _reader;

    /// <summary>Gets the error of the last read that met damage, or null.</summary>
    public Exception? LastDamage { get; private set; }

    /// <summary>Runs a read, and returns the default value if it meets damage.</summary>
    /// <exception cref="JournalException">The read failed for another reason, which must not shorten a recovery.</exception>
    public T? TryRead<T>(Func<SqliteReader, T> read)
    {
        try
        {
            _connection ??= JournalDatabase.OpenReader(directory.Path, isDamaged: directory.Damage is not null);
            _reader ??= new(_connection, directory.Path);
            return read(_reader);
        }
        catch (Exception error) when (IsDamage(error))
        {
            LastDamage = error;
            return default;
        }
        catch (SqliteException error)
        {
            throw JournalErrors.From(error, directory.Path);
        }
    }

    /// <summary>Reads the rows of a small table, as far as that is possible.</summary>
    public List<T> ReadRows<T>(Func<SqliteReader, IEnumerable<T>> read)
    {
        var rows = new List<T>();
        TryRead(reader =>
        {
            foreach (var row in read(reader))
            {
                rows.Add(row);
            }

            return rows;
        });
        return rows;
    }

    public void Dispose() => _connection?.Dispose();

    // SQLite also reports a failed read as corruption, so its report counts only in a journal that failed the verification.
    private bool IsDamage(Exception error) =>
        JournalErrors.IsWrongData(error) && (error is JournalException || directory.Damage is not null);
}
