namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// The running Paxos instance that one activation of a store's grain owns. Creating it opens the replica, and disposing of it
/// closes the replica, even if the opening is unfinished. In between, it reloads the replica at the request of the
/// <see cref="ChecksumGuard"/>.
/// </summary>
/// <remarks>It never resumes on the grain's scheduler, because it can outlive an activation that Orleans has timed out.</remarks>
internal sealed class ReplicaActivation : IAsyncDisposable
{
    private readonly ReplicaHost _host;
    private readonly CancellationTokenSource _closed = new();
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Task _lifetime;
    private ReplicaRunner? _runner;

    public ReplicaActivation(ReplicaHost host)
    {
        _host = host;

        // The replica's timers must not keep the request context of the call that caused the activation.
        _lifetime = EmptyContext.Run(RunAsync);
    }

    /// <summary>Gets a task that completes when the replica answers requests, or when it is certain that it will not.</summary>
    /// <remarks>It never fails, because the grain of a faulted store must still report the fault.</remarks>
    public Task Opened => _opened.Task;

    /// <summary>Starts the elections, heartbeats and retries of the opened replica.</summary>
    public void StartClock() => _runner?.StartClock();

    /// <summary>Closes the replica, and completes after its last step and transfer. The call is idempotent.</summary>
    public ValueTask DisposeAsync()
    {
        Close();
        return new(_lifetime);
    }

    // The cancellation is synchronous, so that a load which finishes afterward starts no replica.
    private void Close() => _closed.Cancel();

    private async Task RunAsync()
    {
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(_closed.Token, _host.Stopping);
        try
        {
            await _host.Holder.AcquireAsync(closing.Token).ConfigureAwait(false);
            await OwnAsync(_host.Holder, closing.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (closing.IsCancellationRequested)
        {
            // The activation ended before its replica ran. The next one continues from there.
        }
        finally
        {
            _opened.TrySetResult();
        }
    }

    private async Task OwnAsync(ReplicaHolder holder, CancellationToken closing)
    {
        try
        {
            do
            {
                var reload = _host.Checksum.NextReload;
                _runner = await holder.OpenAsync(closing).ConfigureAwait(false);
                var isFirst = _opened.TrySetResult();
                if (!isFirst)
                {
                    StartClock();
                }

                await reload.WaitAsync(closing)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ForceYielding);
                await holder.CloseAsync().ConfigureAwait(false);
            }
            while (!closing.IsCancellationRequested);
        }
        catch (Exception exception) when (exception is not OperationCanceledException || !closing.IsCancellationRequested)
        {
            _host.Fault(exception);
        }
        finally
        {
            _runner = null;
            holder.Release();
        }
    }
}
