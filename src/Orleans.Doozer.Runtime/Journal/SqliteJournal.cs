using System.Collections.Concurrent;
using System.ComponentModel;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// The journal of a node with a disk: one SQLite database in WAL mode that syncs at every commit. It is thread-safe, and a
/// dedicated thread performs all writes.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SqliteJournal : IJournal
{
    private const int PageBytes = 1 << 20;
    private readonly DataDirectory _directory;
    private readonly JournalWriter _writer;
    private readonly SnapshotSaver _saver;
    private readonly SnapshotPins _pins = new();
    private readonly JournalScrubber _scrubber;
    private readonly ConcurrentDictionary<string, Action<DamagedData>> _repairs = new(StringComparer.Ordinal);

    /// <summary>Opens the journal of a data directory; the directory must outlive it.</summary>
    /// <param name="directory">The open directory, which allows one journal at a time.</param>
    /// <param name="logger">Logs the opening, slow syncs and a fault.</param>
    /// <param name="faulted">Called once, on the journal's thread, when the journal stopped because of an error.</param>
    /// <exception cref="JournalException">The database cannot be opened or is damaged.</exception>
    public SqliteJournal(DataDirectory directory, ILogger<SqliteJournal> logger, Action<JournalException>? faulted = null)
        : this(directory, logger, faulted, JournalOptions.Default)
    {
    }

    internal SqliteJournal(
        DataDirectory directory, ILogger<SqliteJournal> logger, Action<JournalException>? faulted, JournalOptions options)
    {
        _directory = directory;
        var reserve = new DiskReserve(directory.Path);
        options = options with { GetSpaceLevel = options.GetSpaceLevel ?? reserve.GetLevel };
        SqliteConnection? connection = null;
        SqliteStorage? storage = null;
        try
        {
            connection = JournalDatabase.OpenWriter(directory.Path, out _);
            storage = new SqliteStorage(connection, directory.Path, options, _pins);
            storage.SyncEarlierCommits();
            reserve.Measure(storage.Pages);
            _scrubber = new JournalScrubber(
                directory.Path, options, logger, storage.Files,
                (store, damage) => _repairs.GetValueOrDefault(store)?.Invoke(damage));
            _writer = new JournalWriter(storage, directory.Path, options, logger, faulted)
            {
                Scrubber = _scrubber,
                Reserve = reserve,
            };
            if (options.GetSpaceLevel() == SpaceLevel.Enough)
            {
                JournalDatabase.PreallocateWal(directory.Path, options.CheckpointPages);
            }

            _saver = new SnapshotSaver(_writer);
            directory.Attach(_writer);
            _writer.Start();
            _scrubber.Start();
            if (directory.WasMigrated)
            {
                JournalLog.Migrated(logger, directory.Path, Format3Migration.BackupName);
            }

            if (DiskSpace.IsRemote(directory.Path))
            {
                JournalLog.OnNetworkVolume(logger, directory.Path);
            }

            var cluster = directory.ClusterId
                ?? "none yet, which is normal for a new or restored node; otherwise, start it with its earlier data directory";
            JournalLog.Opened(logger, directory.Path, directory.Node.Value, cluster);
        }
        catch (Exception error)
        {
            storage?.Dispose();
            connection?.Dispose();
            if (error is SqliteException or IOException)
            {
                throw JournalErrors.From(error, directory.Path);
            }

            throw;
        }
    }

    /// <inheritdoc/>
    public bool IsFull => _writer.IsFull;

    /// <inheritdoc/>
    public JournalSpace? Space => _writer.Reserve?.Space;

    /// <inheritdoc/>
    public long BacklogPercent => _writer.BacklogPercent;

    /// <inheritdoc/>
    public TimeSpan CommitTime => _writer.CommitTime;

    /// <inheritdoc/>
    public string? Problem => _writer.Problem;

    /// <inheritdoc/>
    public string? Notice => _scrubber.Notice;

    /// <inheritdoc/>
    public string? Suspension => _writer.Suspension;

    /// <inheritdoc/>
    public bool IsDamaged => _writer.HasLostFile || _scrubber.IsDamaged;

    /// <inheritdoc/>
    public void OnDamaged(string store, Action<DamagedData> repair) => _repairs[store] = repair;

    /// <inheritdoc/>
    public IReadOnlyList<string> ListStores() => Read(reader => reader.Heads().Select(head => head.Store).ToList());

    /// <inheritdoc/>
    public long SizeOf(string store) => Read(reader => reader.SizeOf(store));

    /// <inheritdoc/>
    public PersistedState Load(string store) => Read(reader => reader.Marks(store)) is { Marks: var marks } acceptor
        ? new(marks.Promised, marks.TruncatedTo, marks.DecidedTo, ReadEntries(acceptor))
        : PersistedState.Empty;

    /// <inheritdoc/>
    public IReadOnlyList<AcceptedEntry> ReadDecided(string store, Slot from, Slot to, int maxBytes) =>
        Read(reader => reader.ReadDecided(store, from, to, maxBytes));

    /// <summary>Queues writes. The list must not change until they are durable.</summary>
    /// <inheritdoc/>
    public void Append(string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed) =>
        AppendWithReplies(store, writes, completed, replyBytes: 0);

    /// <inheritdoc/>
    public void AppendWithReplies(
        string store, IReadOnlyList<JournalWrite> writes, Action<JournalException?>? completed, long replyBytes)
    {
        if (completed is null && writes.Any(static write => write is TruncateWrite { Erases: true }))
        {
            // A callback makes the writes commit now, so that the erasure does not wait for the lazy flush.
            completed = static _ => { };
        }

        _writer.Append(
            storage => storage.Write(store, writes),
            completed,
            replyBytes + writes.OfType<AcceptWrite>().Sum(write => (long)write.Entry.Batch.Length));
    }

    /// <inheritdoc/>
    /// <remarks>The chunks stay readable during an enumeration, even if the snapshot is replaced. If it was replaced before the
    /// enumeration begins, that may throw <see cref="InvalidOperationException"/>, and the caller must load it again.</remarks>
    public (Slot Slot, IEnumerable<byte[]> Chunks)? LoadSnapshot(string store)
    {
        var head = Read(reader => reader.Head(store));
        return head is null ? null : (head.Slot, ReadChunks(head));
    }

    /// <inheritdoc/>
    /// <remarks>Cancellation returns immediately and leaves the cleanup to the journal. On a full disk, a queued piece waits
    /// until there is space or the journal closes.</remarks>
    /// <exception cref="ArgumentOutOfRangeException">The store's snapshot covers a later slot.</exception>
    public async Task SaveSnapshotAsync(string store, Slot slot, IEnumerable<byte[]> chunks, CancellationToken cancellationToken)
    {
        await _saver.SaveAsync(store, slot, chunks, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
        _scrubber.OnSnapshotSaved(store);
    }

    /// <inheritdoc/>
    public byte[]? GetRecord(string name) => Read(reader => reader.Record(name));

    /// <inheritdoc/>
    /// <remarks>After a cancellation, the record may or may not be written.</remarks>
    public Task PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken)
    {
        JournalRecords.ValidateName(name);
        return _writer.AppendAsync(storage => storage.PutRecord(name, value)).WaitAsync(cancellationToken);
    }

    /// <summary>Commits the queued writes and closes the journal. Unfinished snapshots are abandoned.</summary>
    public async ValueTask DisposeAsync()
    {
        await _scrubber.DisposeAsync();
        await _writer.StopAsync();
        _directory.Detach(_writer);
    }

    private T Read<T>(Func<SqliteReader, T> read)
    {
        _writer.ThrowIfClosed();
        try
        {
            using var connection = JournalDatabase.OpenReader(_directory.Path);
            return read(new SqliteReader(connection, _directory.Path, _scrubber.Suspect));
        }
        catch (Exception error) when (error is SqliteException or JournalException)
        {
            _scrubber.RequestVerification();
            throw JournalErrors.From(error, _directory.Path);
        }
    }

    // The store is not written meanwhile, so the pages need no common transaction.
    private IEnumerable<AcceptedEntry> ReadEntries(AcceptorRow store)
    {
        var from = store.Marks.TruncatedTo.Next;
        while (Read(reader => reader.Entries(store, from, PageBytes)) is [.., var last] page)
        {
            from = last.Slot.Next;
            foreach (var entry in page)
            {
                yield return entry;
            }
        }
    }

    // No transaction is held while the caller processes a chunk, because the WAL would grow for as long as a slow reader takes.
    private IEnumerable<byte[]> ReadChunks(SnapshotHead head)
    {
        if (!_pins.TryPin(head.Store, head.Generation))
        {
            throw new InvalidOperationException(
                $"The base snapshot of store '{head.Store}' was replaced before it was read; load it again.");
        }

        try
        {
            for (long chunk = 0; chunk < head.Chunks; chunk++)
            {
                yield return Read(reader => reader.Chunk(head, chunk));
            }
        }
        finally
        {
            _pins.Unpin(head.Store, head.Generation);
        }
    }
}
