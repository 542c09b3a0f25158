using Orleans.Streams;

#pragma warning disable CA2007 // Every continuation must return to the agent's scheduler, which protects the state.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Connects a <see cref="QueueState"/> to the store and to Orleans' pulling agent, for which it is both the receiver and the
/// cache. Creating it makes no request, because Orleans does not start a failed agent again.
/// </summary>
internal sealed class QueueReader(IDoozer doozer, string directory, QueueState state, TimeProvider time, ReaderLog log)
    : IQueueAdapterReceiver, IQueueCache, IDisposable
{
    private const int PageFiles = 500;

    private static readonly TimeSpan FailurePause = TimeSpan.FromSeconds(1);

    // The agent releases inactive streams only between its calls.
    private static readonly TimeSpan MaxCallTime = TimeSpan.FromMinutes(1);

    private readonly string _glob = directory + "/*";
    private readonly long _started = time.GetTimestamp();
    private readonly CancellationTokenSource _stopping = new();
    private readonly List<Task> _removals = [];
    private readonly ReadTrigger _trigger = new(doozer, directory + "/*", time);

    private TimeSpan Now => time.GetElapsedTime(_started);

    public Task Initialize(TimeSpan timeout) => Task.CompletedTask;

    public int GetMaxAddCount() => PageFiles;

    public Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount) =>
        GetQueueMessagesAsync(maxCount, CancellationToken.None);

    /// <summary>Waits for new batches. After an empty result, the agent would pause for its polling period.</summary>
    public async Task<IList<IBatchContainer>> GetQueueMessagesAsync(int maxCount, CancellationToken cancellationToken)
    {
        // The agent's timer suppresses the flow of the execution context until the first wait, which would lose the scope.
        if (ExecutionContext.IsFlowSuppressed())
        {
            await Task.Yield();
        }

        using var scope = UnsampledScope.Start();
        var end = Now + MaxCallTime;
        while (!cancellationToken.IsCancellationRequested && Now < end)
        {
            Send(state.Sweep(Now));
            if (state.IsFull)
            {
                break;
            }

            if (!_trigger.Fired.IsCompleted && !state.IsRescanDue(Now))
            {
                await WaitAsync(cancellationToken);
            }
            else if (await ReadAsync(maxCount, cancellationToken) is { Count: > 0 } batches)
            {
                return batches;
            }
        }

        return [];
    }

    public IQueueCacheCursor GetCacheCursor(StreamId streamId, StreamSequenceToken? token) => state.OpenCursor(streamId, token);

    public Task Shutdown(TimeSpan timeout) => Shutdown(timeout, CancellationToken.None);

    public async Task Shutdown(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var scope = UnsampledScope.Start();
        Send(state.Stop());
        try
        {
            await Task.WhenAll(_removals).WaitAsync(timeout, time, cancellationToken);
        }
        catch (Exception exception) when (exception is TimeoutException or OperationCanceledException)
        {
            log.StoppedBeforeRemoval();
        }
        finally
        {
            Dispose();
        }
    }

    // The source has no timer to release, and the calls that it cancels still read its token.
    public void Dispose()
    {
        _stopping.Cancel();
        _trigger.Dispose();
    }

    // The state caches a page when it is read, and pauses the reading itself, so the agent's cache management has nothing to do.
    public void AddToCache(IList<IBatchContainer> messages)
    {
    }

    public bool IsUnderPressure() => false;

    public bool TryPurgeFromCache(out IList<IBatchContainer> purgedItems)
    {
        purgedItems = [];
        return false;
    }

    public Task MessagesDeliveredAsync(IList<IBatchContainer> messages) => Task.CompletedTask;

    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        // Timers have a resolution of a millisecond, and a shorter wait would spin.
        var milliseconds = Math.Max(1, Math.Ceiling((state.WakeAt - Now).TotalMilliseconds));
        using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        await Task.WhenAny(_trigger.Fired, Task.Delay(TimeSpan.FromMilliseconds(milliseconds), time, done.Token));
        done.Cancel();
    }

    private async Task<List<IBatchContainer>> ReadAsync(int maxCount, CancellationToken cancellationToken)
    {
        try
        {
            if (_trigger.Fired.IsCompleted)
            {
                state.OnAppended(await _trigger.Fired);
            }

            var request = state.BeginRead(Now);
            var page = await doozer.ReadPageAsync(_glob, request.After, maxCount, request.Read, cancellationToken);
            var batches = state.OnPage(page, Now);
            _trigger.Arm(page);
            return batches;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // The agent is stopping, and would log the exception as an error.
            return [];
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            log.ReadFailed(exception);
            state.OnReadFailed();
            _trigger.Fire();
            await Task.Delay(FailurePause, time, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            return [];
        }
    }

    private void Send(List<Removal> removals)
    {
        _removals.RemoveAll(static removal => removal.IsCompleted);
        _removals.AddRange(removals.Select(RemoveAsync));
    }

    private async Task RemoveAsync(Removal removal)
    {
        try
        {
            var result = await doozer.CommitAsync(removal.Transaction, cancellationToken: _stopping.Token);
            state.OnRemoved(removal, result.Revision);
            log.Removed(removal);
        }
        catch (OperationCanceledException) when (_stopping.IsCancellationRequested)
        {
            // Shutdown has logged that the files remain.
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            state.OnRemovalFailed(removal);
            log.RemovalFailed(exception);
        }
    }
}
