using System.ComponentModel;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Data.Sqlite;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// A node's data directory, which holds its identity and is locked exclusively while it is open. A lost directory is a lost node.
/// A new directory gets a new identity, so the cluster expects no earlier votes from it.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DataDirectory : IDisposable
{
    private readonly Lock _gate = new();
    private readonly DirectoryLock _lock;
    private JournalWriter? _writer;
    private Task<string>? _adoption;
    private bool _disposed;
    private volatile bool _hasDamagedCopy;

    private DataDirectory(string path, DirectoryLock @lock, NodeId node, string? clusterId)
    {
        Path = path;
        _lock = @lock;
        _hasDamagedCopy = DamagedCopy.Exists(path);
        Node = node;
        if (clusterId is not null)
        {
            _adoption = Task.FromResult(clusterId);
        }
    }

    /// <summary>Gets the full path.</summary>
    public string Path { get; }

    /// <summary>Gets the node id, which was generated randomly when the directory was created.</summary>
    public NodeId Node { get; }

    /// <summary>Gets the id of the node's cluster, or null until the node has bootstrapped or joined one.</summary>
    public string? ClusterId =>
        Volatile.Read(ref _adoption) is { IsCompletedSuccessfully: true } adoption ? adoption.Result : null;

    /// <summary>Whether opening the directory migrated its journal from format 3.</summary>
    internal bool WasMigrated { get; private init; }

    /// <summary>Gets the damage that <see cref="OpenForReading"/> found, or null.</summary>
    internal JournalException? Damage { get; private init; }

    /// <summary>Gets why the journal is barred as an old copy of the disk, or null.</summary>
    internal string? Fence { get; private init; }

    /// <summary>Gets whether a <see cref="JoinMarker"/> forbids bootstrapping.</summary>
    internal bool MustJoin => ClusterId is null && JoinMarker.Exists(Path);

    /// <summary>Gets whether the <see cref="DamagedCopy"/> exists. The disk is asked only until the copy is gone.</summary>
    internal bool HasDamagedCopy
    {
        get
        {
            _hasDamagedCopy = _hasDamagedCopy && DamagedCopy.Exists(Path);
            return _hasDamagedCopy;
        }
    }

    /// <summary>Gets why the <see cref="IdentityFile"/> could not be updated, or null.</summary>
    internal string? IdentityFileError { get; private set; }

    /// <summary>Opens and verifies a data directory, or creates it with a new identity. Migrates a journal of format 3.</summary>
    /// <exception cref="JournalException">The directory cannot be used. The message gives the cause and the remedy.</exception>
    public static DataDirectory Open(string path) => Open(path, allowsDamage: false);

    /// <summary>Opens a data directory for a <see cref="StoppedJournal"/>, even if it is damaged.</summary>
    internal static DataDirectory OpenForReading(string path) => Open(path, allowsDamage: true);

    private static DataDirectory Open(string path, bool allowsDamage)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        path = System.IO.Path.GetFullPath(path);
        if (File.Exists(path))
        {
            throw new JournalException($"The data directory '{path}' is a file. Specify a directory.");
        }

        DirectoryLock? directoryLock = null;
        try
        {
            EnsureCreated(path);
            directoryLock = DirectoryLock.Acquire(path);
            FinishMove(path, isReadOnly: allowsDamage);
            bool isTorn;
            try
            {
                isTorn = JournalVerifier.VerifyClosed(path);
            }
            catch (JournalException damage) when (allowsDamage && damage.Cause == JournalFailure.Damage)
            {
                return OpenDamaged(path, directoryLock, damage);
            }

            var directory = OpenIntact(path, directoryLock, isTorn);
            if (!allowsDamage)
            {
                directory.RecordIdentity(directory.ClusterId);
            }

            return directory;
        }
        catch (Exception error)
        {
            directoryLock?.Dispose();
            if (error is IOException or UnauthorizedAccessException)
            {
                throw new JournalException(
                    $"The data directory '{path}' cannot be created or written: {error.Message} "
                    + (JournalErrors.IsFull(path) ? "Free space there."
                        : "Give the node's user write permission there, or specify another directory."), error);
            }

            if (error is SqliteException)
            {
                throw JournalErrors.From(error, path);
            }

            throw;
        }
    }

    /// <summary>Generates a cluster id from 128 random bits.</summary>
    public static string NewClusterId() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    /// <summary>Assigns the directory to a cluster permanently, and completes when that is durable. The journal must be open.
    /// Repeating the call with the same cluster has no effect.</summary>
    /// <exception cref="JournalException">The directory belongs to another cluster or cannot be written.</exception>
    public async Task AdoptClusterAsync(string clusterId, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(clusterId);
        Task<string> adoption;
        lock (_gate)
        {
            // The first call wins. Concurrent callers wait for its write.
            adoption = _adoption ??= WriteClusterAsync(
                _writer ?? throw new InvalidOperationException($"The journal of the data directory '{Path}' is not open."),
                clusterId);
        }

        var cluster = await adoption.WaitAsync(cancellationToken);
        if (!IdentityRules.MayAdopt(cluster, clusterId))
        {
            throw new JournalException(
                $"This data directory belongs to cluster {cluster}, not to {clusterId}: '{Path}'. "
                + "Give the node the data directory of that cluster, or an empty one.");
        }
    }

    /// <summary>Releases the directory's lock, or defers that until its journal is closed.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            if (_writer is null)
            {
                _lock.Dispose();
            }
        }
    }

    /// <summary>Registers the writer of the directory's only open journal.</summary>
    internal void Attach(JournalWriter writer)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (_writer is not null)
            {
                throw new InvalidOperationException($"The data directory '{Path}' already has an open journal.");
            }

            _writer = writer;
        }
    }

    /// <summary>Unregisters a closed journal. The lock is held until now, so that no other writer can overlap with it.</summary>
    internal void Detach(JournalWriter writer)
    {
        lock (_gate)
        {
            _writer = _writer == writer ? null : _writer;
            if (_disposed && _writer is null)
            {
                _lock.Dispose();
            }
        }
    }

    /// <summary>Creates the directory if it does not exist. On Unix, only the current user can access it.</summary>
    public static void EnsureCreated(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else if (!Directory.Exists(path))
        {
            // Other users of this machine must not read the store's contents.
            Directory.CreateDirectory(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }
    }

    internal static NodeId ReadNode(SqliteReader reader, string path)
    {
        var value = reader.Record(JournalRecords.Node)
            ?? throw JournalErrors.Missing(path, $"record(name '{JournalRecords.Node}'), the node's identity,");
        return NodeId.TryParse(Encoding.UTF8.GetString(value), out var node)
            ? node
            : throw JournalErrors.Damaged(path, $"record(name '{JournalRecords.Node}')");
    }

    private static string? ReadCluster(SqliteReader reader) =>
        reader.Record(JournalRecords.Cluster) is { } cluster ? Encoding.UTF8.GetString(cluster) : null;

    private static void FinishMove(string path, bool isReadOnly)
    {
        if (!DamagedCopy.IsMoving(path))
        {
            return;
        }

        if (isReadOnly)
        {
            throw new JournalException($"The journal in '{path}' is incomplete, because its node stopped while moving it aside. "
                + $"Start the node once, and then read '{DamagedCopy.PathIn(path)}'.");
        }

        DamagedCopy.Move(path);
    }

    private static DataDirectory OpenIntact(string path, DirectoryLock directoryLock, bool isTorn)
    {
        var wasMigrated = Format3Migration.Run(path);
        using var connection = JournalDatabase.OpenWriter(path, out var isNew);
        if (isNew)
        {
            JournalDatabase.Create(connection, NodeId.FromRandom(RandomNumberGenerator.GetBytes(10)).Value);
        }

        if (isTorn)
        {
            // Behind a later torn commit, the frames of this one would look like damage.
            JournalDatabase.Pragma(connection, "wal_checkpoint(TRUNCATE)");
        }

        var reader = new SqliteReader(connection, path);
        var fence = FenceMarkers.Read(reader);
        return new(path, directoryLock, ReadNode(reader, path), ReadCluster(reader)) { WasMigrated = wasMigrated, Fence = fence };
    }

    private static DataDirectory OpenDamaged(string path, DirectoryLock directoryLock, JournalException damage)
    {
        // SQLite would delete the WAL of an empty database.
        if (JournalFile.IsEmpty(path, JournalDatabase.FileName))
        {
            throw JournalErrors.NoIntactPrefix(path, damage);
        }

        try
        {
            using var connection = JournalDatabase.OpenReader(path, isDamaged: true);
            var reader = new SqliteReader(connection, path);
            var cluster = ReadCluster(reader) ?? IdentityFile.Read(path)?.ClusterId;
            return new(path, directoryLock, ReadNode(reader, path), cluster) { Damage = damage };
        }
        catch (Exception error) when (error is SqliteException or JournalException)
        {
            var copy = IdentityFile.Read(path) ?? throw JournalErrors.NoIntactPrefix(path, error);
            return new(path, directoryLock, copy.Node, copy.ClusterId) { Damage = damage };
        }
    }

    private async Task<string> WriteClusterAsync(JournalWriter writer, string clusterId)
    {
        await writer.AppendAsync(storage => storage.PutRecord(JournalRecords.Cluster, Encoding.UTF8.GetBytes(clusterId)));
        await Task.Factory.StartNew(
            () => RecordIdentity(clusterId), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        return clusterId;
    }

    /// <summary>Brings the files of the self-replacement in line with the journal. The node works without them.</summary>
    private void RecordIdentity(string? clusterId)
    {
        try
        {
            if (clusterId is null)
            {
                IdentityFile.Delete(Path);
                return;
            }

            JoinMarker.Delete(Path);
            var identity = new IdentityFile(Node, clusterId);
            if (IdentityFile.Read(Path) != identity)
            {
                identity.Write(Path);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            IdentityFileError = error.Message;
        }
    }
}
