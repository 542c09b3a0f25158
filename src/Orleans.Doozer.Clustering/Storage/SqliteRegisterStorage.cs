using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Stores a node's identity and votes in a SQLite database, for silos without a Doozer journal. A directory belongs to one
/// node: never copy or share it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteRegisterStorage : IRegisterStorage, IDisposable
{
    internal const string FileName = "register.db";

    // A second copy of the node ID. It verifies the first, and shows that an empty database is not a new one.
    private const string NodeFileName = FileName + "-node";
    private const string NodeKey = "node";
    private const string VotesKey = "votes";
    private const int SqliteCorrupt = 11;
    private readonly SqliteConnection _connection;

    private SqliteRegisterStorage(SqliteConnection connection, NodeId node)
    {
        _connection = connection;
        Node = node;
    }

    /// <summary>Gets the node id that was generated when the directory was created.</summary>
    public NodeId Node { get; }

    /// <summary>Opens a directory, or creates it with a new node id.</summary>
    /// <exception cref="RegisterConfigurationException">The directory is unusable. The message gives cause and
    /// remedy.</exception>
    /// <exception cref="InvalidDataException">The data is damaged. Nothing was changed.</exception>
    public static SqliteRegisterStorage Open(string directory)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(directory);
        directory = Path.GetFullPath(directory);
        if (File.Exists(directory))
        {
            throw new RegisterConfigurationException($"The data directory '{directory}' is a file. Name a directory.");
        }

        SqliteConnection? connection = null;
        try
        {
            Directory.CreateDirectory(directory);
            var file = new FileInfo(Path.Combine(directory, FileName));
            var nodeFile = Path.Combine(directory, NodeFileName);
            var expected = File.Exists(nodeFile) ? File.ReadAllText(nodeFile) : null;
            if (expected is not null && file is not { Exists: true, Length: > 1 })
            {
                throw Damaged(directory, $"{FileName} is missing or empty, but {NodeFileName} shows that it had data");
            }

            // Pooling is off so that disposing the connection releases the file for the next process.
            var text = new SqliteConnectionStringBuilder { DataSource = file.FullName, Pooling = false, DefaultTimeout = 1 };
            connection = new SqliteConnection(text.ToString());
            OpenExclusively(connection);
            var node = ReadNode(connection, directory, expected) ?? CreateNode(connection);
            Execute(connection, "COMMIT");
            if (expected is null)
            {
                DurableFile.Write(nodeFile, node.Value, isPrivate: false);
            }

            return new SqliteRegisterStorage(connection, node);
        }
        catch (Exception exception) when (exception is SqliteException or IOException or UnauthorizedAccessException)
        {
            connection?.Dispose();
            throw new RegisterConfigurationException(Explain(exception, directory));
        }
        catch
        {
            connection?.Dispose();
            throw;
        }
    }

    /// <inheritdoc/>
    public RegisterVotes? Load() => Get(_connection, VotesKey) is { } bytes ? RegisterVotesCodec.Decode(bytes) : null;

    /// <inheritdoc/>
    public Task SaveAsync(RegisterVotes votes, CancellationToken cancellationToken)
    {
        // The write blocks on the disk, so it runs off the caller's thread. The node never overlaps saves.
        var bytes = RegisterVotesCodec.Encode(votes);
        return Task.Run(() => Save(bytes), CancellationToken.None);
    }

    /// <inheritdoc/>
    public void Dispose() => _connection.Dispose();

    private static void OpenExclusively(SqliteConnection connection)
    {
        connection.Open();

        // The lock is taken at the first write and held until the connection closes or the process exits. EXTRA also syncs
        // the directory, so that a vote survives a power failure. fullfsync is for macOS.
        Execute(connection, "PRAGMA locking_mode=EXCLUSIVE; PRAGMA synchronous=EXTRA; PRAGMA fullfsync=1;");
        Execute(connection, "BEGIN EXCLUSIVE");
    }

    private void Save(byte[] votes)
    {
        Put(_connection, VotesKey, votes);

        // On Unix, a write to a deleted file succeeds.
        if (!File.Exists(_connection.DataSource))
        {
            throw new IOException(
                $"'{_connection.DataSource}' was deleted while the silo was running. {RegisterVotesCodec.ReplaceAdvice}");
        }
    }

    /// <summary>Verifies the database, and returns its node, or null if it is new.</summary>
    private static NodeId? ReadNode(SqliteConnection connection, string directory, string? expected)
    {
        // The index repeats each name, so this also finds a missing or renamed row.
        if (Execute(connection, "PRAGMA integrity_check(1)") is string problem and not "ok")
        {
            throw new SqliteException($"{problem.Split('\n')[^1]}.", SqliteCorrupt);
        }

        var isEmpty = Execute(connection, "SELECT count(*) FROM sqlite_master") is 0L
            || Execute(connection, "SELECT count(*) FROM record") is 0L;
        if (isEmpty && expected is null)
        {
            return null;
        }

        var text = Encoding.UTF8.GetString(Get(connection, NodeKey) ?? []);
        if (!NodeId.TryParse(text, out var node) || (expected is not null && expected != text))
        {
            throw Damaged(directory, $"the node ID in {FileName} is invalid, or differs from {NodeFileName}");
        }

        return node;
    }

    private static NodeId CreateNode(SqliteConnection connection)
    {
        var node = NodeId.FromRandom(RandomNumberGenerator.GetBytes(10));
        Execute(connection, "CREATE TABLE IF NOT EXISTS record(name TEXT PRIMARY KEY, value BLOB NOT NULL)");
        Put(connection, NodeKey, Encoding.UTF8.GetBytes(node.Value));
        return node;
    }

    private static InvalidDataException Damaged(string directory, string cause) =>
        new($"The membership data in '{directory}' is damaged: {cause}. {RegisterVotesCodec.ReplaceAdvice}");

    private static byte[]? Get(SqliteConnection connection, string name)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT value FROM record WHERE name = $name";
        command.Parameters.AddWithValue("$name", name);
        using var rows = command.ExecuteReader();
        return rows.Read() ? rows.GetFieldValue<byte[]>(0) : null;
    }

    private static void Put(SqliteConnection connection, string name, byte[] value)
    {
        using var command = connection.CreateCommand();
        command.CommandText = "INSERT OR REPLACE INTO record(name, value) VALUES($name, $value)";
        command.Parameters.AddWithValue("$name", name);
        command.Parameters.AddWithValue("$value", value);
        command.ExecuteNonQuery();
    }

    private static object? Execute(SqliteConnection connection, string sql)
    {
        using var command = connection.CreateCommand();
        command.CommandText = sql;
        return command.ExecuteScalar();
    }

    private static string Explain(Exception exception, string directory) => exception switch
    {
        SqliteException { SqliteErrorCode: 5 or 6 } =>
            $"The data directory '{directory}' is in use by another process. Stop it, or give this silo another directory.",
        SqliteException { SqliteErrorCode: 26 } =>
            $"'{Path.Combine(directory, FileName)}' is not the database of a node. Name another directory.",

        // SQLite reports a failed read and a malformed page with the same code.
        SqliteException { SqliteErrorCode: 1 or 10 or SqliteCorrupt } =>
            $"The membership data in '{directory}' cannot be read: {exception.Message} Check the disk and start the silo again. "
            + $"If the error recurs, the data is damaged. {RegisterVotesCodec.ReplaceAdvice}",
        _ => $"The data directory '{directory}' cannot be created or written: {exception.Message} "
            + "Give the silo's user write permission there, or name another directory.",
    };
}
