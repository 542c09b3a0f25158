using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// The single thread that writes a journal. Writes that are queued during a commit share the next commit, after which their
/// completions run in order. The thread is dedicated, because a sync on a pool thread starves the silo's probes. Votes have
/// priority: between two vote commits, it writes at most one piece of a snapshot or removes a little obsolete data. Only a
/// disk with little room gives that work more turns.
/// </summary>
internal sealed class JournalWriter(
    IJournalStorage storage, string path, JournalOptions options, ILogger logger, Action<JournalException>? faulted)
{
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(500);

    // Votes wait at most this long for a snapshot to catch up, as long as the disk has space for both.
    private static readonly TimeSpan MaxPacingDelay = TimeSpan.FromSeconds(1);

    // This keeps the log that is written during a snapshot below a quarter of that snapshot.
    private const long VoteBytesPerPiece = KeyStore.Backup.ChunkBytes / 4;

    // A full disk is logged again after this many pauses, which is every 30 seconds.
    private const int PausesPerFullLog = 60;

    // The approximate memory of a queued write apart from its payload, including the small replies that wait for it.
    private const long WorkBytes = 1024;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // This is an object instead of a Lock because the thread calls Monitor.Wait on it.
    private readonly object _gate = new();
    private readonly Queue<Work> _pieces = new();
    private readonly SyncLatency _latency = new(path, options.Time);
    private List<Work> _queue = new(256);
    private List<Work> _batch = new(256);
    private long _queuedBytes;
    private long _batchBytes;
    private long _backlogBytes;
    private long _unpacedBytes;
    private long _claimedBytes;
    private bool _isAwaited;
    private bool _stopping;
    private bool _isFull;
    private long _filesCheckedMs;
    private volatile string? _lostFile;
    private JournalException? _fault;

    // After an error, the disk's contents are unknown. A node that is stopping leaves the cleanup to its next start.
    private bool NeedsCleaning => !_stopping && _fault is null && storage.HasObsoleteData;

    // An erasure frees no space, so votes never wait for its completion as they do for the cleanup.
    private bool NeedsErasing => !_stopping && _fault is null && storage.CanErase;

    /// <summary>See <see cref="IJournal.IsFull"/>.</summary>
    public bool IsFull => GetSpaceLevel() != SpaceLevel.Enough;

    /// <summary>See <see cref="IJournal.BacklogPercent"/>.</summary>
    public long BacklogPercent => 100 * Volatile.Read(ref _backlogBytes) / options.MaxBacklogBytes;

    /// <summary>See <see cref="IJournal.CommitTime"/>.</summary>
    public TimeSpan CommitTime => _latency.CommitTime;

    /// <summary>See <see cref="IJournal.Problem"/>.</summary>
    public string? Problem => Suspension ?? storage.Problem ?? _latency.Problem;

    /// <summary>See <see cref="IJournal.Suspension"/>.</summary>
    public string? Suspension => _lostFile ?? Scrubber?.Failure;

    /// <summary>Gets whether one of the open files was deleted or replaced.</summary>
    public bool HasLostFile => _lostFile is not null;

    /// <summary>Gets the scrubber whose findings suspend the writes, or null for a journal without files.</summary>
    public JournalScrubber? Scrubber { get; init; }

    /// <summary>Gets the meter of the disk space, or null for a journal without files.</summary>
    public DiskReserve? Reserve { get; init; }

    public void Start() => new Thread(Run) { IsBackground = true, Name = "doozer-journal" }.Start();

    /// <summary>Queues a write for the next commit. A write without a <paramref name="completed"/> callback does not normally
    /// trigger a commit: it joins another one or is flushed after a delay. Until then, its <paramref name="bytes"/> count toward
    /// the backlog.</summary>
    public void Append(Action<IJournalStorage> write, Action<JournalException?>? completed, long bytes = 0)
    {
        lock (_gate)
        {
            ThrowIfClosed();
            _queuedBytes += WorkBytes + bytes;
            Interlocked.Add(ref _backlogBytes, WorkBytes + bytes);
            _queue.Add(new(write, completed));

            // A node that catches up awaits none of its writes. They must not become a backlog while the disk is idle.
            if (completed is not null || _queuedBytes > options.MaxBacklogBytes / 8)
            {
                _isAwaited = true;
                Monitor.Pulse(_gate);
            }
        }
    }

    /// <summary>Queues a write for the next commit, and completes when it is durable.</summary>
    public Task AppendAsync(Action<IJournalStorage> write)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Append(write, error => Finish(done, error));
        return done.Task;
    }

    /// <summary>Writes a piece of a snapshot in its own commit. Sharing a commit with votes would raise tail latency.</summary>
    public Task WritePieceAsync(Action<IJournalStorage> write)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            ThrowIfClosed();
            _pieces.Enqueue(new(write, error => Finish(done, error)));
            Monitor.Pulse(_gate);
        }

        return done.Task;
    }

    /// <summary>Changes the space that the snapshots in progress still need. Votes wait instead of taking it.</summary>
    public void Claim(long bytes)
    {
        lock (_gate)
        {
            _claimedBytes += bytes;
            Monitor.Pulse(_gate);
        }
    }

    /// <summary>Commits the queued writes and stops the thread.</summary>
    public Task StopAsync()
    {
        lock (_gate)
        {
            _stopping = true;
            Monitor.Pulse(_gate);
        }

        return _stopped.Task;
    }

    public void ThrowIfClosed()
    {
        if (Volatile.Read(ref _stopping))
        {
            throw JournalErrors.Closed(path);
        }
    }

    private static void Finish(TaskCompletionSource done, JournalException? error)
    {
        if (error is null)
        {
            done.SetResult();
        }
        else
        {
            done.SetException(error);
        }
    }

    private void Run()
    {
        while (WaitForWork(out var piece))
        {
            CheckFiles();
            if (_batch.Count == 0)
            {
                // A full disk should be logged even while there are no writes.
                CheckSpace();
            }

            MakeRoom(ref piece);
            Commit(_batch, JournalStep.BeforeCommit, JournalStep.AfterCommit);
            _batch.Clear();
            Interlocked.Add(ref _backlogBytes, -_batchBytes);
            _unpacedBytes += _batchBytes;
            Measure();
            CommitBackgroundWork(piece);
            KeepPace();
        }

        try
        {
            if (Suspension is not null)
            {
                storage.Abandon();
            }

            storage.Dispose();
        }
        catch (Exception error)
        {
            // Everything that was acknowledged is committed, and the next start recovers from a failed close.
            JournalLog.CallbackThrew(logger, path, error);
        }

        _stopped.SetResult();
    }

    private void CommitBackgroundWork(Work? piece)
    {
        if (piece is { } work)
        {
            Commit([work], JournalStep.BeforePieceCommit, JournalStep.AfterPieceCommit);
        }
        else if (NeedsCleaning)
        {
            Commit([new(target => target.Clean(), null)], null, JournalStep.AfterClean);
        }
        else if (NeedsErasing)
        {
            Commit([new(target => target.Erase(Scrubber!.VerifyAsync), null)], null, JournalStep.AfterClean);
        }
        else
        {
            return;
        }

        _unpacedBytes = Math.Max(0, _unpacedBytes - VoteBytesPerPiece);
        Measure();
    }

    private void Measure() => Reserve?.Measure(storage.Pages, Volatile.Read(ref _claimedBytes));

    // A snapshot that runs out of space can free none, so it is completed before the votes that would cause that.
    private void MakeRoom(ref Work? piece)
    {
        // A log row can leave half of its page empty.
        while (_batchBytes > 0 && Reserve?.Space is { } space && space.AvailableBytes < 2 * _batchBytes
            && (piece is not null || WaitForBackgroundWork(MaxPacingDelay, out piece)))
        {
            CommitBackgroundWork(piece);
            piece = null;
        }
    }

    // Large votes would otherwise outrun the snapshot that frees their space, and fill a small disk before it is complete.
    private void KeepPace()
    {
        var started = Stopwatch.GetTimestamp();
        while (_unpacedBytes >= VoteBytesPerPiece && MaxPacingDelay - Stopwatch.GetElapsedTime(started) is { Ticks: > 0 } remaining)
        {
            if (Reserve?.Space is not { IsAmple: false } || !WaitForBackgroundWork(remaining, out var piece))
            {
                _unpacedBytes = 0;
                return;
            }

            CommitBackgroundWork(piece);
        }
    }

    // Returns false if no such work is expected. Removals come first, because they free the pages for the pieces.
    private bool WaitForBackgroundWork(TimeSpan timeout, out Work? piece)
    {
        piece = null;
        lock (_gate)
        {
            if (NeedsCleaning)
            {
                return true;
            }

            if (_claimedBytes == 0 || _stopping)
            {
                return false;
            }

            if (_pieces.Count == 0)
            {
                Monitor.Wait(_gate, timeout);
            }

            piece = _pieces.TryDequeue(out var next) ? next : null;
            return true;
        }
    }

    // Waits until there is work or the lazy flush is due. Returns false when the writer is stopping and has no work left.
    private bool WaitForWork(out Work? piece)
    {
        lock (_gate)
        {
            var isDue = false;
            while (!_isAwaited && !_stopping && !isDue && _pieces.Count == 0 && !NeedsCleaning && !NeedsErasing)
            {
                isDue = !Monitor.Wait(_gate, options.LazyFlush);
            }

            (_queue, _batch, _queuedBytes, _batchBytes) = (_batch, _queue, 0, _queuedBytes);
            _isAwaited = false;
            piece = _pieces.TryDequeue(out var next) ? next : null;
            return _batch.Count > 0 || piece is not null || !_stopping;
        }
    }

    private void Commit(List<Work> batch, JournalStep? before, JournalStep after)
    {
        if (batch.Count == 0)
        {
            return;
        }

        if (_fault is null)
        {
            try
            {
                WaitWhileSuspended();
                WaitForSpace();

                // A large batch reaches the disk before its commit, so a hung disk may already block these writes.
                _latency.Begin();
                batch.ForEach(work => work.Write(storage));
                if (before is { } step)
                {
                    options.Probe?.Invoke(step);
                }

                Sync();
                options.Probe?.Invoke(after);
            }
            catch (Exception error)
            {
                Stop(error);
            }
            finally
            {
                _latency.End();
            }
        }

        // After a fault, the outcome of this batch is unknown, so every completion receives the fault.
        var outcome = _fault;
        batch.ForEach(work => Complete(work, outcome));
    }

    private void CheckFiles()
    {
        var nowMs = Environment.TickCount64;
        if (_fault is not null || _lostFile is not null || nowMs - _filesCheckedMs < options.VerifyDelay.TotalMilliseconds)
        {
            return;
        }

        _filesCheckedMs = nowMs;
        try
        {
            _lostFile = storage.CheckFiles();
        }
        catch (Exception error)
        {
            Stop(error);
        }
    }

    // The node keeps running, because its memory may be the only intact copy and can still be backed up.
    private void WaitWhileSuspended()
    {
        while (Suspension is { } reason)
        {
            lock (_gate)
            {
                if (_stopping)
                {
                    throw new JournalException(reason) { Cause = JournalFailure.Disk };
                }

                Monitor.Wait(_gate, options.SpacePollInterval);
            }
        }
    }

    // No completion runs during the wait, because a vote counts only once it is durable.
    private void WaitForSpace()
    {
        for (var pauses = 1; CheckSpace() == SpaceLevel.None && !Volatile.Read(ref _stopping); pauses++)
        {
            Measure();
            if (pauses % PausesPerFullLog == 0)
            {
                JournalLog.Full(logger, path);
            }

            lock (_gate)
            {
                Monitor.Wait(_gate, options.SpacePollInterval);
            }
        }
    }

    private SpaceLevel GetSpaceLevel() => options.GetSpaceLevel?.Invoke() ?? SpaceLevel.Enough;

    private SpaceLevel CheckSpace()
    {
        var level = GetSpaceLevel();
        var isFull = level != SpaceLevel.Enough;
        if (isFull && !_isFull)
        {
            JournalLog.Full(logger, path);
        }
        else if (!isFull && _isFull)
        {
            JournalLog.HasRoom(logger, path);
        }

        _isFull = isFull;
        return level;
    }

    private void Sync()
    {
        var started = options.Time.GetTimestamp();
        storage.Commit();
        var elapsed = options.Time.GetElapsedTime(started);
        options.Synced?.Invoke(elapsed);
        if (elapsed > SlowSync)
        {
            JournalLog.SlowSync(logger, path, (long)elapsed.TotalMilliseconds);
        }
    }

    // A completion that throws leaves its effects half done. That is a bug, after which this node must not vote.
    private void Complete(in Work work, JournalException? outcome)
    {
        try
        {
            work.Completed?.Invoke(outcome);
        }
        catch (Exception error)
        {
            JournalLog.CallbackThrew(logger, path, error);
            if (!_stopping)
            {
                Stop(error);
            }
        }
    }

    // Nothing is written after the first error. The kernel may have dropped the data of a failed fsync, and a retry could then
    // succeed and acknowledge the lost data ("fsyncgate", 2018).
    private void Stop(Exception error)
    {
        if (_fault is not null)
        {
            return;
        }

        _fault = JournalErrors.From(error, path);
        storage.Abandon();
        JournalLog.Faulted(logger, _fault.Message, _fault);
        try
        {
            faulted?.Invoke(_fault);
        }
        catch (Exception thrown)
        {
            JournalLog.CallbackThrew(logger, path, thrown);
        }
    }

    /// <summary>A queued write and its completion.</summary>
    private readonly record struct Work(Action<IJournalStorage> Write, Action<JournalException?>? Completed);
}
