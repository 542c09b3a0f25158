using Microsoft.Extensions.Logging;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Runs one store's <see cref="ValueArchive"/> beside the replica's steps, which never wait for it. It also owns the turn to use
/// the archive's files, so a slow disk blocks one thread.
/// </summary>
internal sealed partial class OldValueMover : IAsyncDisposable
{
    /// <summary>The end of the log whose replaced values stay in memory, for the reads and watches in progress.</summary>
    public const long RecentLogBytes = 2 << 20;

    private const long PassLogBytes = 1 << 20;

    // On a smaller disk, the files would noticeably lower the store's capacity.
    private const long MinRoomBytes = 1L << 30;
    private const int RoomDivisor = 16;
    private static readonly TimeSpan PassInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    private readonly ReplicaHost _host;
    private readonly ReplicaServices _services;
    private readonly ValueArchive _archive;
    private readonly SemaphoreSlim _turn = new(1);
    private readonly List<WeakReference<Retention>> _retentions = [];
    private volatile ReplicaMark _progress = new(null, 0, default);
    private volatile Task _forgetting = Task.CompletedTask;
    private Revision _lostBefore;
    private long _pausedUntil = long.MinValue;
    private int _isPassQueued;

    // Only the owner of the turn uses these.
    private readonly WeakReference<History?> _archived = new(null);
    private ITimer? _timer;
    private bool _isDisposed;

    public OldValueMover(ReplicaHost host, ReplicaServices services)
    {
        _host = host;
        _services = services;
        _archive = new(CreateFile, OnLost);
    }

    /// <summary>Occurs in each pass, with the turn, and at least once a second while there are files.</summary>
    public event Action? Passing;

    /// <inheritdoc cref="ValueArchive.MovedThrough"/>
    public Revision MovedThrough => _archive.MovedThrough;

    /// <summary>Gets a task that completes when the history has forgotten the values that could not be read.</summary>
    public Task Forgetting => _forgetting;

    /// <summary>Records a new state. Only a step or the load may call it, after the watches have the changes.</summary>
    public void OnStateChanged()
    {
        var machine = _host.Machine;
        var previous = _progress;
        if (machine?.History == previous.History && (machine is null || machine.LogBytes - previous.LogBytes < PassLogBytes))
        {
            return;
        }

        _progress = new(machine?.History, machine?.LogBytes ?? 0, machine?.OldestState ?? new(long.MaxValue));
        var hasWork = _progress.LogBytes > RecentLogBytes || previous.LogBytes > RecentLogBytes;
        if (hasWork && _services.Journal.Space is not null)
        {
            QueuePass();
        }
    }

    /// <summary>Returns the most bytes that the files may have. All stores of the node share a part of the disk's room.</summary>
    public long BudgetAt(long roomBytes)
    {
        var stores = Math.Max(1, _services.Options.Stores.Count);
        var historyBytes = Math.Min(_host.StateOptions.HistoryBytes, ValueArchive.MaxBudgetBytes / 2);
        return Math.Min(2 * historyBytes, roomBytes / RoomDivisor / stores);
    }

    /// <summary>Keeps all files open for a reader that outlasts the history, until the result is disposed or abandoned.</summary>
    public Retention Retain()
    {
        var retention = new Retention(_services.Time);
        lock (_retentions)
        {
            RemoveEndedRetentions();
            _retentions.Add(new(retention));
        }

        return retention;
    }

    /// <summary>Runs work that may read the files on a thread of its own, after earlier work.</summary>
    public async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            return await BlockingWork.RunAsync(work).ConfigureAwait(false);
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Closes the files. It does not wait for a disk that hangs, because the process frees them when it exits.</summary>
    public async ValueTask DisposeAsync()
    {
        var closing = CloseAsync();
        closing.Ignore();
        await closing.WaitAsync(CloseTimeout, _services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CloseAsync()
    {
        await _turn.WaitAsync().ConfigureAwait(false);
        try
        {
            _isDisposed = true;
            _timer?.Dispose();
            if (_archive.Bytes > 0)
            {
                await BlockingWork.RunAsync(CloseFiles).ConfigureAwait(false);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    private bool CloseFiles()
    {
        _archive.Release(new(long.MaxValue));
        return true;
    }

    private ScratchFile CreateFile() => new(_services.Identity.Directory!.Path, OnFileFailed);

    private void QueuePass()
    {
        if (Interlocked.Exchange(ref _isPassQueued, 1) == 0)
        {
            _ = EmptyContext.Run(PassAsync);
        }
    }

    private async Task PassAsync()
    {
        try
        {
            await RunAsync(Pass, CancellationToken.None).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            // A value leaves memory only after it was written, so a failed pass loses nothing.
            OnFileFailed(exception);
        }
    }

    private bool Pass()
    {
        Volatile.Write(ref _isPassQueued, 0);
        if (_isDisposed)
        {
            return false;
        }

        var progress = _progress;
        if (!_archived.TryGetTarget(out var archived) || archived != progress.History)
        {
            _archived.SetTarget(progress.History);
            _archive.Reset();
        }

        if (!IsRetained())
        {
            _archive.Release(progress.OldestState);
        }

        Passing?.Invoke();
        MoveValues(progress);
        if (_archive.Bytes > 0)
        {
            _timer ??= _services.Time.CreateTimer(_ => QueuePass(), null, PassInterval, PassInterval);
        }

        return true;
    }

    private void MoveValues(ReplicaMark progress)
    {
        if (_services.Journal.Space is not { IsFull: false, IsAmple: true, RoomBytes: >= MinRoomBytes } space)
        {
            // The journal needs the space. The memory budget counts the whole history, so the values fit.
            _archive.MoveBack();
            StartPause();
            return;
        }

        if (progress.History is { } history && _services.Time.GetTimestamp() >= Volatile.Read(ref _pausedUntil))
        {
            _archive.Move(history, progress.LogBytes - RecentLogBytes, BudgetAt(space.RoomBytes));
            _archive.Gather(history);
        }
    }

    private bool IsRetained()
    {
        lock (_retentions)
        {
            RemoveEndedRetentions();
            return _retentions.Count > 0;
        }
    }

    private void RemoveEndedRetentions() =>
        _retentions.RemoveAll(static reference => !reference.TryGetTarget(out var retention) || retention.HasEnded);

    /// <summary>Keeps further values in memory for a while. Returns false if that was already the case.</summary>
    private bool StartPause()
    {
        var now = _services.Time.GetTimestamp();
        var until = now + (long)(Pause.TotalSeconds * _services.Time.TimestampFrequency);
        return Interlocked.Exchange(ref _pausedUntil, until) <= now;
    }

    private void OnFileFailed(Exception exception)
    {
        if (StartPause())
        {
            LogFileFailed(_services.Logger, _host.Store, exception.Message);
        }
    }

    private void OnLost(Revision before)
    {
        var forget = new ActionInput((replica, _, _) => Forget(replica, before));
        _forgetting = forget.HasRun;
        if (_host.Runner is { } runner)
        {
            runner.Schedule(forget);
        }
        else
        {
            forget.Abandon();
        }
    }

    private void Forget(Replica replica, Revision before)
    {
        replica.ForgetHistory(before);
        if (before > _lostBefore)
        {
            _lostBefore = before;
            LogHistoryLost(_services.Logger, _host.Store, before);
        }
    }

    [LoggerMessage(183, LogLevel.Warning, "Store {Store}: a scratch file for old values has failed: {Reason}. "
        + "Further old values stay in memory for a minute. Check the data directory's disk.")]
    private static partial void LogFileFailed(ILogger logger, string store, string reason);

    [LoggerMessage(184, LogLevel.Warning, "Store {Store}: this node's history now starts after revision {Revision}, because an "
        + "older value could not be read. The current data and the journal are unaffected.")]
    private static partial void LogHistoryLost(ILogger logger, string store, Revision revision);

    private sealed record ReplicaMark(History? History, long LogBytes, Revision OldestState);
}
