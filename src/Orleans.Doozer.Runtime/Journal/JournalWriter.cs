using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Runtime.Journal;

/// <summary>
/// The one thread that writes a journal. It takes everything that was queued while it committed into the next commit, then runs the
/// completions in order. Its own thread, because a sync on a pool thread starves the silo's probes. Votes go first; between two
/// commits of votes at most one piece of a snapshot is written, or a little of what nobody needs is removed.
/// </summary>
internal sealed class JournalWriter(
    IJournalStorage storage, string place, JournalOptions options, ILogger logger, Action<JournalException>? faulted)
{
    private static readonly TimeSpan SlowSync = TimeSpan.FromMilliseconds(500);

    // One line for so many pauses: half a minute.
    private const int FullNotice = 60;

    // The approximate memory of a queued write apart from its payload, including the replies that wait for it.
    private const long WorkBytes = 1024;
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Monitor, not Lock: the thread waits on it.
    private readonly object _gate = new();
    private readonly Queue<Work> _pieces = new();
    private readonly SyncClock _clock = new(place, TimeProvider.System);
    private readonly Action _commit = storage.Commit;
    private List<Work> _queue = new(256);
    private List<Work> _batch = new(256);
    private long _queuedBytes;
    private long _batchBytes;
    private long _backlogBytes;
    private bool _isAwaited;
    private bool _stopping;
    private bool _isFull;
    private JournalException? _fault;

    // After an error nobody knows what the disk holds; and a node that stops leaves it to the next start.
    private bool NeedsCleaning => !_stopping && _fault is null && storage.HasCleaning;

    /// <summary>Whether its disk has no room for more than what is under way.</summary>
    public bool IsFull => AskForRoom() != Room.Enough;

    /// <summary>See <see cref="IJournal.IsBacklogged"/>.</summary>
    public bool IsBacklogged => Volatile.Read(ref _backlogBytes) > options.MaxBacklogBytes;

    /// <summary>What is wrong with its disk while it can still write; null when nothing is known to be.</summary>
    public string? Problem => storage.Problem ?? _clock.Problem;

    public void Start() => new Thread(Run) { IsBackground = true, Name = "doozer-journal" }.Start();

    /// <summary>Writes with the next commit. What nobody waits for asks for none: it rides along, or is written after a while.</summary>
    /// <param name="write">The write.</param>
    /// <param name="completed">Told when it is durable.</param>
    /// <param name="bytes">How much memory it takes until then.</param>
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

    /// <summary>Writes with the next commit and waits for it.</summary>
    public Task AppendAsync(Action<IJournalStorage> write)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Append(write, error => Finish(done, error));
        return done.Task;
    }

    /// <summary>Writes a piece of a snapshot between the votes, in a commit of its own: in one with votes it makes the slowest writes slower.</summary>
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

    /// <summary>Writes what is queued, then ends.</summary>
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
            throw JournalErrors.Closed(place);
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
        while (Take(out var piece))
        {
            if (_batch.Count == 0)
            {
                // Nobody writes; yet people should read in the log that nobody could.
                LookForRoom();
            }

            Commit(_batch, JournalStep.BeforeCommit, JournalStep.AfterCommit);
            _batch.Clear();
            Interlocked.Add(ref _backlogBytes, -_batchBytes);
            if (piece is { } work)
            {
                Commit([work], JournalStep.BeforePieceCommit, JournalStep.AfterPieceCommit);
            }
            else if (NeedsCleaning)
            {
                Commit([new(target => target.Clean(), null)], null, JournalStep.AfterClean);
            }
        }

        try
        {
            storage.Dispose();
        }
        catch (Exception error)
        {
            // All that was promised is committed; what a failed closing leaves, the next start recovers.
            JournalLog.CallbackThrew(logger, place, error);
        }

        _stopped.SetResult();
    }

    // Waits until there is something to do, or until what nobody waits for has waited long enough; false at the end.
    private bool Take(out Work? piece)
    {
        lock (_gate)
        {
            var isDue = false;
            while (!_isAwaited && !_stopping && !isDue && _pieces.Count == 0 && !NeedsCleaning)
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
                WaitForRoom();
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
        }

        // After a fault the outcome of this batch is unknown; then everybody hears the fault, and nobody may rely on anything.
        var outcome = _fault;
        batch.ForEach(work => Complete(work, outcome));
    }

    // Nobody is told anything meanwhile: a vote that is not kept is none.
    private void WaitForRoom()
    {
        for (var pauses = 1; LookForRoom() == Room.None && !Volatile.Read(ref _stopping); pauses++)
        {
            if (pauses % FullNotice == 0)
            {
                JournalLog.Full(logger, place);
            }

            lock (_gate)
            {
                Monitor.Wait(_gate, options.RoomPause);
            }
        }
    }

    private Room AskForRoom() => options.Room?.Invoke() ?? Room.Enough;

    private Room LookForRoom()
    {
        var room = AskForRoom();
        var isFull = room != Room.Enough;
        if (isFull && !_isFull)
        {
            JournalLog.Full(logger, place);
        }
        else if (!isFull && _isFull)
        {
            JournalLog.HasRoom(logger, place);
        }

        _isFull = isFull;
        return room;
    }

    private void Sync()
    {
        var took = _clock.Measure(_commit);
        options.Synced?.Invoke(took);
        if (took > SlowSync)
        {
            JournalLog.SlowSync(logger, place, (long)took.TotalMilliseconds);
        }
    }

    // Somebody's completion that throws would have its effects half done: a bug, after which this node must not vote.
    private void Complete(in Work work, JournalException? outcome)
    {
        try
        {
            work.Completed?.Invoke(outcome);
        }
        catch (Exception error)
        {
            JournalLog.CallbackThrew(logger, place, error);
            if (!_stopping)
            {
                Stop(error);
            }
        }
    }

    // Nothing is written after the first error: SQLite may have lost what the kernel no longer holds, and to try again could
    // acknowledge it (the fsync error of 2018).
    private void Stop(Exception error)
    {
        if (_fault is not null)
        {
            return;
        }

        _fault = JournalErrors.From(error, place);
        storage.Abandon();
        JournalLog.Faulted(logger, _fault.Message, _fault);
        try
        {
            faulted?.Invoke(_fault);
        }
        catch (Exception thrown)
        {
            JournalLog.CallbackThrew(logger, place, thrown);
        }
    }

    /// <summary>What somebody queued.</summary>
    private readonly record struct Work(Action<IJournalStorage> Write, Action<JournalException?>? Completed);
}
