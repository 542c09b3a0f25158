using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Directories;

/// <summary>
/// Pushes a directory's files and changes to one observer, in the turns of the directory's grain. At most one batch is in flight,
/// so a slow observer delays no other. The cursor outlives the activation, and the next activation continues from it.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The token sources have no timer and no wait handle.")]
internal sealed class ObserverDelivery(
    string directory, SubscribeRequest request, IDirectoryObserver observer, ObserverSubscriptions subscriptions, ReplicaHost host,
    DirectoryTree tree, ReplicaServices services)
{
    private const int Attempts = 3;
    private const int BatchItems = 1000;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan RevisionTimeout = TimeSpan.FromSeconds(2);
    private readonly Lock _lock = new();
    private readonly WatchStream _stream = new(host, tree, services.Time, request.From);
    private readonly string _pattern = DoozerPath.Combine(directory, request.Pattern);
    private (DirectoryActivation Activation, CancellationTokenSource Stop)? _owner;
    private Task _running = Task.CompletedTask;
    private bool _needsFiles = request.IncludeFiles;
    private volatile bool _isClosed;

    public string Directory => directory;

    /// <summary>Subscribes, and returns the reason if that is rejected.</summary>
    public RefusedGlob? Open() => _stream.Add(new(_pattern, _needsFiles ? _stream.Start : request.From), this);

    /// <summary>Starts the deliveries on the calling grain's scheduler, after those of its previous activation.</summary>
    public void Start(DirectoryActivation activation)
    {
        lock (_lock)
        {
            if (_isClosed)
            {
                return;
            }

            _ = _owner?.Stop.CancelAsync();
            var (previous, stop) = (_running, new CancellationTokenSource());
            _owner = (activation, stop);

            // The deliveries must not inherit the request context or the trace of the call that activated the grain.
            using (ExecutionContext.SuppressFlow())
            {
                _running = Task.Factory.StartNew(
                    () => RunAsync(previous, activation, stop.Token), default, default, TaskScheduler.Current).Unwrap();
            }
        }
    }

    /// <summary>Stops an activation's deliveries after the batch in flight.</summary>
    public void Stop(DirectoryActivation activation)
    {
        lock (_lock)
        {
            if (_owner?.Activation == activation)
            {
                _ = _owner.Value.Stop.CancelAsync();
                _owner = null;
            }
        }
    }

    /// <summary>Closes the subscription. It counts toward the limit of watches until its batch in flight has returned.</summary>
    public void Close()
    {
        Task running;
        lock (_lock)
        {
            (_isClosed, running) = (true, _running);
            _ = _owner?.Stop.CancelAsync();
        }

        _ = running.ContinueWith(
            _ => _stream.Close(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    private async Task RunAsync(Task previous, DirectoryActivation activation, CancellationToken stop)
    {
        await previous;
        Exception? reason = null;
        try
        {
            var isOpen = !_isClosed;
            while (isOpen)
            {
                stop.ThrowIfCancellationRequested();
                isOpen = _needsFiles ? await SendFilesAsync(activation) : await SendChangesAsync(stop);
            }
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested && !_isClosed)
        {
            // The grain has deactivated.
            return;
        }
        catch (Exception exception)
        {
            reason = exception;
        }

        Close();
        subscriptions.Remove(request.Id, this);
        WatchLog.SubscriptionClosed(services.Logger, reason, host.Store, request.Id);
    }

    private async Task<bool> SendChangesAsync(CancellationToken stop)
    {
        var poll = new WatchStreamRequest(request.Id, SubscribeRequest.Clamp(request.Heartbeat), BatchItems);
        var reply = await WatchStreams.FollowAsync(_stream, poll, sink: null, stop);
        return await TrySendAsync(new(request.Id, reply.Status, reply.Events, Revision.Max(reply.Next, request.From)));
    }

    private async Task<bool> SendFilesAsync(DirectoryActivation activation)
    {
        _needsFiles = false;
        var oldest = new Revision(Math.Max(request.From.Value, 1) - 1);
        if (!await TryReachAsync(oldest))
        {
            return await SendErrorAsync(
                DoozerErrorCode.Unavailable, $"node {host.Self} has not reached revision {oldest}; use another node");
        }

        // The stream has every change from its start on, so the files must not be older.
        var files = activation.GetFiles(new(_stream.Start.Value - 1));
        _stream.Subscriber.StartAfter(files.Revision);
        using var steps = files.WalkSteps(Glob.Parse(_pattern)).GetEnumerator();
        for (var hasMore = true; hasMore;)
        {
            // The observer could not continue after these files, so they need not stay in memory.
            if (_stream.Subscriber.FirstMissed is { } missed && missed < host.RequiredMachine.History.Oldest)
            {
                return await SendErrorAsync(DoozerErrorCode.TooLate, HistoryRange.TooLateDetail(host.RequiredMachine, missed));
            }

            (var page, hasMore) = await ReadPageAsync(steps);
            var batch = new DirectoryChanges(request.Id, HistoryRange.StatusOf(host.Machine), [], files.Revision.Next)
            {
                Files = page,
                MoreFiles = hasMore,
            };
            if (!await TrySendAsync(batch))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Waits briefly for this node to apply a revision.</summary>
    private async Task<bool> TryReachAsync(Revision revision)
    {
        using var timeout = new CancellationTokenSource(RevisionTimeout, services.Time);
        while (!timeout.IsCancellationRequested)
        {
            var applied = host.NextApplied;
            if (host.RequiredMachine.Current.Revision >= revision)
            {
                return true;
            }

            await applied.WaitAsync(timeout.Token)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        }

        return false;
    }

    /// <summary>Reads the next files. A long walk returns after one heartbeat interval, even with an empty page.</summary>
    private async Task<(DoozerEntry[] Page, bool HasMore)> ReadPageAsync(IEnumerator<DoozerEntry?> steps)
    {
        using var heartbeat = new CancellationTokenSource(SubscribeRequest.Clamp(request.Heartbeat), services.Time);
        using var work = new SlowWorkLimiter(services.Time);
        var page = new List<DoozerEntry>();
        long bytes = 0;
        while (steps.MoveNext())
        {
            if (steps.Current is { } file)
            {
                page.Add(file);
                bytes += file.Value.Length;
            }

            var isFull = page.Count >= BatchItems || bytes > HistoryRange.MaxBytes;
            if (isFull || (work.ShouldYield && !await work.TryYieldAsync(heartbeat.Token).ConfigureAwait(false)))
            {
                return ([.. page], true);
            }
        }

        return ([.. page], false);
    }

    private Task<bool> SendErrorAsync(DoozerErrorCode error, string detail) =>
        TrySendAsync(new(request.Id, HistoryRange.StatusOf(host.Machine, error, detail), [], request.From));

    /// <summary>Sends a batch, and returns whether the subscription continues.</summary>
    private async Task<bool> TrySendAsync(DirectoryChanges batch)
    {
        if (!request.TracesHeartbeats && batch is { Events: [], Files: null, Status.Error: DoozerErrorCode.None })
        {
            BackgroundWork.Enter();
        }

        for (var attempt = 1; attempt <= Attempts && !_isClosed; attempt++)
        {
            try
            {
                await observer.OnChanges(batch);
                return batch.Status.Error == DoozerErrorCode.None;
            }
            catch (Exception exception)
            {
                WatchLog.ObserverFailed(services.Logger, exception, host.Store, batch.Subscription, attempt);
            }

            await Task.Delay(RetryInterval, services.Time);
        }

        return false;
    }
}
