using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// Rereads a running node's journal slowly, so that damage is found while the other copies are intact. Whenever one of its own
/// reads or any other fails, it verifies the database. If only decided data is affected, it reports that for repair. Other damage
/// sets <see cref="Failure"/>, and any other error <see cref="Notice"/>, until a verification succeeds. It has its own thread,
/// because it blocks on the disk.
/// </summary>
internal sealed class JournalScrubber(
    string directory, JournalOptions options, ILogger logger, OpenJournalFiles files, Action<string, DamagedData> repair)
    : IAsyncDisposable
{
    private const int PageBytes = 128 << 10;
    private const int MaxRetryDoublings = 6;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<string, DamagedData> _suspects = new(StringComparer.Ordinal);

    // This is an object instead of a Lock because the thread calls Monitor.Wait on it.
    private readonly object _gate = new();
    private readonly ConcurrentQueue<TaskCompletionSource> _awaited = new();
    private volatile bool _mustVerify;
    private volatile bool _isStopping;
    private volatile bool _isDamaged;
    private volatile string? _failure;
    private volatile string? _notice;

    /// <summary>Gets why the node could not restart from its journal, or null.</summary>
    public string? Failure => _failure;

    /// <summary>Gets whether wrong data causes the <see cref="Failure"/>, rather than a failed read.</summary>
    public bool IsDamaged => _isDamaged;

    /// <summary>Gets why the last verification reached no verdict, or null.</summary>
    public string? Notice => _notice;

    public void Start() => new Thread(Run) { IsBackground = true, Name = "doozer-scrubber" }.UnsafeStart();

    /// <summary>Reports a read that failed.</summary>
    public void RequestVerification()
    {
        lock (_gate)
        {
            _mustVerify = true;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Completes when a later verification has succeeded. Damage is reported as usual, and delays that.</summary>
    public Task VerifyAsync()
    {
        var verified = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _awaited.Enqueue(verified);
        RequestVerification();
        return verified.Task;
    }

    /// <summary>Reports decided data that a read found damaged or missing.</summary>
    public void Suspect(string store, DamagedData damage)
    {
        _suspects.AddOrUpdate(store, damage, (_, known) => known.Slot > damage.Slot ? known : damage);
        RequestVerification();
    }

    /// <summary>
    /// Withdraws a pending report about a snapshot that has been replaced. The new one may have the same slot, so the replica
    /// could not tell that the report is obsolete.
    /// </summary>
    public void OnSnapshotSaved(string store)
    {
        if (_suspects.TryGetValue(store, out var damage) && damage.IsSnapshot)
        {
            _suspects.TryRemove(KeyValuePair.Create(store, damage));
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isStopping = true;
            Monitor.Pulse(_gate);
        }

        return new(_stopped.Task);
    }

    private void Run()
    {
        // The startup has just read everything, so the first pass waits too.
        while (Pause(options.ScrubInterval))
        {
            try
            {
                Scrub();
            }
            catch (Exception)
            {
                // The verification meets a lasting error again, and reports it.
                RequestVerification();
            }
        }

        _stopped.SetResult();
    }

    private void Scrub()
    {
        files.EvictDatabase();
        using var connection = JournalDatabase.OpenReader(directory);
        JournalVerifier.VerifyPromises(connection, directory);
        var reader = new SqliteReader(connection, directory, Suspect);
        foreach (var store in reader.Heads().Select(head => head.Store).ToList())
        {
            foreach (var bytes in ReadSnapshot(connection, reader, store).Concat(ReadLog(reader, store)))
            {
                if (!Pause(TimeSpan.FromSeconds((double)bytes / options.ScrubBytesPerSecond)))
                {
                    return;
                }
            }
        }
    }

    // A snapshot is not pinned, because a slow pass would keep a replaced one on the disk.
    private static IEnumerable<long> ReadSnapshot(SqliteConnection connection, SqliteReader reader, string store)
    {
        var head = reader.Head(store);
        for (long chunk = 0; chunk < head?.Chunks; chunk++)
        {
            byte[]? bytes;
            using (connection.BeginTransaction(deferred: true))
            {
                bytes = reader.Head(store) == head ? reader.FindChunk(head, chunk) : null;
            }

            if (bytes is null)
            {
                yield break;
            }

            yield return bytes.Length;
        }
    }

    // The mark is read before the head, so the range has no slots that an installed snapshot skipped.
    private static IEnumerable<long> ReadLog(SqliteReader reader, string store)
    {
        var to = reader.Marks(store)?.Marks.DecidedTo ?? Slot.Zero;
        var from = Slot.Zero;
        while (reader.Head(store) is { } head && Slot.Max(from, head.Slot.Next) <= to)
        {
            from = Slot.Max(from, head.Slot.Next);
            var page = reader.ReadDecided(store, from, to, PageBytes);
            from += Math.Max(page.Count, 1);
            yield return PageBytes;
        }
    }

    /// <summary>Waits, and meanwhile verifies on request. Returns false once the journal is closing.</summary>
    private bool Pause(TimeSpan duration)
    {
        var endMs = Environment.TickCount64 + (long)duration.TotalMilliseconds;
        while (WaitUntil(endMs, () => _mustVerify))
        {
            // A peer may request a damaged entry many times a second, and each verification reads the whole database.
            for (var attempt = 0; _mustVerify && !_isStopping; attempt++)
            {
                Verify();
                BackOff(attempt);
            }
        }

        return !_isStopping;
    }

    private void Verify()
    {
        _mustVerify = false;
        var covered = _awaited.Count;
        var error = FindError();
        if (error is not null && _failure is null)
        {
            // A temporary read error must not cost a vote.
            BackOff(attempt: 0);
            error = FindError();
        }

        if (error is not null)
        {
            Report(error);
            _mustVerify = true;
            return;
        }

        _isDamaged = false;
        _failure = null;
        _notice = null;
        for (; covered > 0 && _awaited.TryDequeue(out var verified); covered--)
        {
            verified.SetResult();
        }

        foreach (var store in _suspects.Keys)
        {
            if (_suspects.TryRemove(store, out var damage))
            {
                repair(store, damage);
            }
        }
    }

    // An error that says nothing about the files neither begins nor ends a suspension.
    private void Report(Exception error)
    {
        if (JournalErrors.IsEvidenceOfDamage(error))
        {
            _failure = JournalErrors.From(error, directory).Message;

            // SQLite reports a failed read as corruption, so the report counts only if it recurs with readable files.
            _isDamaged = JournalErrors.IsWrongData(error)
                && (_isDamaged || (files.AreReadable() && JournalErrors.IsWrongData(FindError())));
        }
        else if (_notice is null)
        {
            _notice = JournalErrors.DescribeUnverified(directory, error);
            JournalLog.Unverified(logger, _notice);
        }
    }

    private Exception? FindError()
    {
        try
        {
            using var connection = JournalDatabase.OpenReader(directory);
            JournalVerifier.VerifyStructure(connection);
            JournalVerifier.VerifyPromises(connection, directory);
            return null;
        }
        catch (Exception error)
        {
            return error;
        }
    }

    private void BackOff(int attempt)
    {
        var delayMs = (long)options.VerifyDelay.TotalMilliseconds << Math.Min(attempt, MaxRetryDoublings);
        WaitUntil(Environment.TickCount64 + delayMs, () => false);
    }

    /// <summary>Returns true once a condition holds, and false at the given time or when the journal is closing.</summary>
    private bool WaitUntil(long endMs, Func<bool> condition)
    {
        lock (_gate)
        {
            while (!_isStopping && !condition())
            {
                var remainingMs = endMs - Environment.TickCount64;
                if (remainingMs <= 0)
                {
                    return false;
                }

                Monitor.Wait(_gate, TimeSpan.FromMilliseconds(remainingMs));
            }

            return !_isStopping;
        }
    }
}
