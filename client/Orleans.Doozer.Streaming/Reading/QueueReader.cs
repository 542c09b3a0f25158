using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Runtime.Providers;
using Orleans.Serialization;
using Orleans.Streams;

#pragma warning disable CA2007 // Every continuation must return to the agent's scheduler, which protects the state.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Reads one queue, and schedules the work that its <see cref="QueueState"/> asks for. Orleans' pulling agent only starts and
/// stops it, and never gets a batch. Starting it makes no request, because Orleans does not start a failed agent again.
/// </summary>
internal sealed class QueueReader : IQueueAdapterReceiver, IDisposable
{
    private const int PageFiles = 500;

    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(1);

    // Calls that end in this time are not repeated by the next reader. Waiting longer would use up the silo's stop.
    private static readonly TimeSpan StopGrace = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stopping = new();
    private readonly CancellationTokenSource _stopped = new();
    private readonly List<Task> _calls = [];
    private readonly List<Task> _removals = [];
    private readonly StreamStore _store;
    private readonly QueueState _state;
    private readonly QueueWorker _worker;
    private readonly ReadTrigger _trigger;
    private readonly ReaderLog _log;
    private readonly string _glob;
    private readonly long _startedAt;
    private Task _sweeping = Task.CompletedTask;
    private bool _isStartingWork;

    public QueueReader(IServiceProvider services, StreamStore store, int queue)
    {
        var directory = store.Files.QueueOf(queue);
        var decoder = new BatchDecoder(services.GetRequiredService<Serializer>(), store.Keys.Codec);
        _store = store;
        _glob = directory + "/*";
        _log = new(services.GetRequiredService<ILogger<QueueReader>>(), store.Files, directory, store.Time);
        _state = new(ReadPolicy(services, store.Provider), decoder);
        _worker = new(services, store, queue, decoder, _log);
        _trigger = new(store.Client, _glob, store.Time);
        _startedAt = store.Time.GetTimestamp();
    }

    private TimeSpan Now => _store.Time.GetElapsedTime(_startedAt);

    public Task Initialize(TimeSpan timeout)
    {
        RunAsync().Ignore();
        return Task.CompletedTask;
    }

    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) => Task.FromResult<IList<IBatchContainer>>([]);

    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    public async Task Shutdown(TimeSpan timeout)
    {
        try
        {
            _stopping.Cancel();
            await TryWaitAsync(_calls, StopGrace);
            _state.Stop().ForEach(Start);
            if (!await TryWaitAsync(_removals, timeout))
            {
                _log.StoppedBeforeRemoval();
            }
        }
        finally
        {
            Dispose();
        }
    }

    // The sources have no timer to release, and the calls that they cancel still read their tokens.
    public void Dispose()
    {
        _stopping.Cancel();
        _stopped.Cancel();
        _trigger.Dispose();
    }

    private static RetryPolicy ReadPolicy(IServiceProvider services, string provider)
    {
        // Orleans takes a time that is not positive for no limit.
        var attemptTime = services.GetOptionsByName<StreamPullingAgentOptions>(provider).MaxEventDeliveryTime;
        var backoff = services.GetKeyedService<IMessageDeliveryBackoffProvider>(provider);
        return new(
            services.GetOptionsByName<DoozerStreamOptions>(provider).MaxAttempts,
            attemptTime > TimeSpan.Zero ? attemptTime : TimeSpan.MaxValue,
            backoff is null ? RetryPolicy.DefaultBackoff : backoff.Next);
    }

    private async Task RunAsync()
    {
        // The agent suppresses the flow of the execution context until the first wait.
        await Task.Yield();
        while (!_stopping.IsCancellationRequested)
        {
            if (_state.IsFull)
            {
                await PauseAsync(QueueState.SweepInterval);
            }
            else if (!_trigger.Fired.IsCompleted && Now < _state.RescanAt)
            {
                await WaitForFilesAsync();
            }
            else
            {
                var hasRead = await TryReadAsync();
                StartDueWork();
                if (!hasRead)
                {
                    _trigger.Fire();
                    await PauseAsync(FailurePause);
                }
            }
        }
    }

    private async Task WaitForFilesAsync()
    {
        // Timers have a resolution of a millisecond, and a shorter wait would spin.
        var milliseconds = Math.Max(1, Math.Ceiling((_state.RescanAt - Now).TotalMilliseconds));
        await _trigger.Fired.WaitAsync(TimeSpan.FromMilliseconds(milliseconds), _store.Time, _stopping.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    private async Task<bool> TryReadAsync()
    {
        using var scope = UnsampledScope.Start();
        try
        {
            if (_trigger.Fired.IsCompleted)
            {
                await _trigger.Fired;
                _state.OnAppended(_trigger.Revision);
            }

            if (Now < _state.RescanAt && _trigger.TakePage(Now) is { } watched)
            {
                return TryAccept(watched);
            }

            var request = _state.BeginRead(Now);
            var page = await _store.Client.ReadPageAsync(_glob, request.After, PageFiles, request.Read, _stopping.Token);
            _stopping.Token.ThrowIfCancellationRequested();
            _trigger.Arm(page);
            return TryAccept(page);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            return false;
        }
        catch (Exception exception)
        {
            // Nothing restarts this loop, so it also survives a lack of memory.
            _log.ReadFailed(exception);
            _state.OnReadFailed();
            return false;
        }
    }

    private bool TryAccept(DoozerPage page)
    {
        if (_state.OnPage(page, Now) is not { } locked)
        {
            return true;
        }

        _log.KeyMissing(locked);
        return false;
    }

    private async Task SweepAsync()
    {
        while (_state.IsBusy && !_stopping.IsCancellationRequested)
        {
            await PauseAsync(QueueState.SweepInterval);
            _calls.RemoveAll(static call => call.IsCompleted);
            _removals.RemoveAll(static removal => removal.IsCompleted);
            _state.Sweep(Now);
            StartDueWork();
        }
    }

    private void StartDueWork()
    {
        // Work that completes at once calls this again, and the running loop takes its results.
        if (_isStartingWork || _stopping.IsCancellationRequested)
        {
            return;
        }

        _isStartingWork = true;
        try
        {
            while (_state.TakeDue(Now) is { } work)
            {
                Start(work);
            }
        }
        finally
        {
            _isStartingWork = false;
        }

        if (_sweeping.IsCompleted && _state.IsBusy)
        {
            _sweeping = SweepAsync();
        }
    }

    private void Start(Work work)
    {
        switch (work)
        {
            case Lookup lookup:
                // A stop waits for it too, because it may hold batches that the implicit subscribers have handled.
                _calls.Add(LookUpAsync(lookup));
                break;
            case Call call:
                _calls.Add(CallAsync(call));
                break;
            case Removal removal:
                _removals.Add(RemoveAsync(removal));
                break;
            case Blockage blockage:
                RecordAsync(blockage).Ignore();
                break;
            case FailedAttempt attempt:
                _worker.ReportAsync(attempt).Ignore();
                break;
            case Drop drop:
                _worker.Report(drop);
                break;
        }
    }

    private async Task LookUpAsync(Lookup lookup)
    {
        if (await _worker.TryFindAsync(lookup, OnImplicit, _stopping.Token) is { } subscriptions)
        {
            _state.OnFound(lookup, subscriptions);
        }
        else
        {
            _state.OnLookupFailed(lookup, Now);
        }

        StartDueWork();

        void OnImplicit(List<Subscription> found)
        {
            _state.OnFoundImplicit(lookup, found);
            StartDueWork();
        }
    }

    private async Task CallAsync(Call call)
    {
        var answer = await _worker.CallAsync(call, _stopping.Token);
        _state.OnAnswered(call, answer, Now);
        StartDueWork();
    }

    private async Task RecordAsync(Blockage blockage)
    {
        var hasSucceeded = await _worker.TryRecordAsync(blockage, _stopping.Token);
        _state.OnWritten(blockage, hasSucceeded);
        StartDueWork();
    }

    private async Task RemoveAsync(Removal removal)
    {
        try
        {
            var revision = await _worker.RemoveAsync(removal, _stopped.Token);
            _state.OnRemoved(removal, revision);
        }
        catch (OperationCanceledException) when (_stopped.IsCancellationRequested)
        {
            // Shutdown has logged that the files remain.
        }
        catch (Exception exception)
        {
            _state.OnRemovalFailed(removal, exception);
            _log.RemovalFailed(exception);
        }

        StartDueWork();
    }

    private async Task PauseAsync(TimeSpan pause) => await Task.Delay(pause, _store.Time, _stopping.Token)
        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    private async Task<bool> TryWaitAsync(List<Task> tasks, TimeSpan timeout)
    {
        var all = Task.WhenAll(tasks);
        await all.WaitAsync(timeout, _store.Time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return all.IsCompleted;
    }
}
