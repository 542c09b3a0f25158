namespace Orleans.Doozer;

/// <summary>
/// Represents this process's claim on a run. The claim file has its own lease, so after any failure another process can take over
/// the run once that lease expires.
/// </summary>
internal sealed class JobClaim : IAsyncDisposable
{
    // The lease could live forever, and the process must be able to stop.
    private const int MaxRejections = 20;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    // Most runs are short, and need no watch.
    private static readonly TimeSpan CancellationWatchDelay = TimeSpan.FromMilliseconds(250);
    private readonly CancellationTokenSource _canceled = new();
    private readonly CancellationTokenSource _released = new();
    private readonly IDoozer _doozer;
    private readonly Lease _lease;
    private readonly LockOwnership _ownership;
    private readonly TimeProvider _time;
    private readonly string _statePath;
    private readonly string _claimPath;

    private JobClaim(
        IDoozer doozer, JobStep.Run step, TransactionResult taken, Lease lease, string owner, long sent, TimeProvider time)
    {
        (_doozer, _lease, _time, State, Revision, Owner) = (doozer, lease, time, step.State, taken.Revision, owner);
        (_statePath, _claimPath, Token) = (JobFiles.StateOf(step.Name), JobFiles.ClaimOf(step.Name), taken.Found[1].Stat.Revision);
        _ownership = new(doozer, _claimPath, Token, lease, sent, time);
        _ = WatchForCancellationAsync(_released.Token);
    }

    /// <summary>Gets the job's state as this process last wrote it.</summary>
    public JobState State { get; private set; }

    /// <summary>Gets the revision of this process's last write.</summary>
    public Revision Revision { get; private set; }

    /// <summary>Gets the fencing token, which increases with each run.</summary>
    public Revision Token { get; }

    /// <summary>Gets the display name of the claiming process.</summary>
    public string Owner { get; }

    /// <summary>Gets a token that is canceled when another process may take over the run.</summary>
    public CancellationToken Lost => _ownership.Lost;

    /// <summary>Gets a token that is canceled when an operator cancels the run. The claim remains.</summary>
    public CancellationToken Canceled => _canceled.Token;

    /// <summary>Gets the request behind <see cref="Canceled"/>, or null.</summary>
    public JobCancellation? Cancellation { get; private set; }

    /// <summary>Gets why <see cref="TryCompleteAsync"/> returned false.</summary>
    public string CompletionFailure { get; private set; } = "its claim was lost";

    /// <summary>
    /// Claims a run. Returns null if the job's files changed after the step was decided, or if the response took so long that
    /// half of the lease is used up.
    /// </summary>
    public static async Task<JobClaim?> TryAcquireAsync(
        IDoozer doozer, JobStep.Run step, DateTimeOffset now, TimeSpan leaseTime, string owner, TimeProvider time,
        CancellationToken cancellationToken)
    {
        var state = JobFiles.StateOf(step.Name);
        var claim = JobFiles.ClaimOf(step.Name);
        var lease = LeaseId.Create();
        var sent = time.GetTimestamp();
        step = step with { State = JobRules.RecordStart(step.State, now, owner, step.TimeLimit) };

        // The claim is written before the state, so that a watcher that has seen only one write does not consider the job free.
        var transaction = doozer.If(state).IsAt(new(step.Revision)).If(claim).IsMissing()
            .Set(lease.Path, LeaseFile.Format(leaseTime, owner))
            .Set(claim, LockFile.Format(now, owner), lease)
            .Set(state, step.State.Format())
            .Read(lease.Path).Read(claim);
        TransactionResult taken;
        try
        {
            taken = await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception is DoozerOutcomeUnknownException or DoozerTooLateException)
        {
            // The claim may exist. Each election restarts its TTL, so it could block the job for as long as the cluster is unstable.
            _ = Lease.DeleteAsync(doozer, lease, Revision.Clobber, time);
            throw;
        }

        if (!taken.Succeeded)
        {
            return null;
        }

        var granted = new Lease(doozer, lease, taken.Found[0].Stat.Revision, leaseTime, sent, time);
        var acquired = new JobClaim(doozer, step, taken, granted, owner, sent, time);
        if (time.GetElapsedTime(sent) < leaseTime / 2)
        {
            return acquired;
        }

        // The request was delayed by an outage. The run would start and lose its claim a moment later.
        await acquired.DisposeAsync().ConfigureAwait(false);
        return null;
    }

    /// <summary>Begins a transaction that applies only while this process holds the claim.</summary>
    public TransactionBuilder Transaction() =>
        new TransactionCondition(new(_ownership.CommitAsync), _claimPath).IsBoundTo(_lease.Id);

    /// <summary>Records the run's completion in the store and deletes the claim.</summary>
    /// <returns>False if the claim was lost, so that another process has taken over the run or will do so.</returns>
    public async Task<bool> TryCompleteAsync(JobAttempt end, JobRetryPolicy retries = default)
    {
        // This uses the lease's token, because Lost is canceled as soon as the claim is deleted, even by this method.
        var (revision, lost) = (Revision, _lease.Lost);
        var running = State;
        var rejections = 0;
        var lacksRoom = false;
        while (!lost.IsCancellationRequested)
        {
            try
            {
                State = JobRules.Complete(running, end, retries);
                if (lacksRoom)
                {
                    State = State with { History = null };
                }

                var result = await _doozer.If(_claimPath).IsBoundTo(_lease.Id).If(_statePath).IsAt(revision)
                    .Set(_statePath, State.Format()).Delete(_claimPath)
                    .Read(_statePath).Read(_claimPath).CommitAsync(lost).ConfigureAwait(false);
                if (result.Succeeded)
                {
                    Revision = result.Revision;
                    return true;
                }

                // Either another client paused the job or changed its plan, or an earlier attempt was applied after all.
                revision = result.Found[0].Stat.Revision;
                var now = JobState.Parse(result.Found[0].Value.Span);
                if (result.Found[1].Stat.Revision != Token || now is null)
                {
                    // The claim is gone, or it belongs to another process, which may have completed later runs.
                    return now is not null && JobHistory.Contains(now, end);
                }

                running = now;
            }
            catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LimitExceeded && rejections < MaxRejections)
            {
                // The history must not use up a quota that the completion needs, or the run would be repeated.
                var pause = rejections == 0 ? TimeSpan.Zero : RetryDelay;
                rejections++;
                lacksRoom |= exception.LacksRoom;
                await Task.Delay(pause, _time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception)
                when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException or DoozerTooLateException)
            {
                await Task.Delay(RetryDelay, _time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception) when (exception is DoozerException or ObjectDisposedException)
            {
                CompletionFailure = exception.Message;
                return false;
            }
            catch (OperationCanceledException)
            {
                // The lease was lost in the meantime.
                return false;
            }
        }

        return false;
    }

    /// <summary>Releases the claim, so that another process retries the run unless it was completed.</summary>
    public async ValueTask DisposeAsync()
    {
        await _released.CancelAsync().ConfigureAwait(false);
        await _ownership.DisposeAsync().ConfigureAwait(false);
        await _lease.DisposeAsync().ConfigureAwait(false);
    }

    private async Task WatchForCancellationAsync(CancellationToken stop)
    {
        var turn = State.Turn;
        await Task.Delay(CancellationWatchDelay, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!stop.IsCancellationRequested && !Lost.IsCancellationRequested)
        {
            try
            {
                await _doozer.WaitUntilAsync(_statePath, IsCanceledAsync, stop).ConfigureAwait(false);
                BackgroundWork.Leave();
                await _canceled.CancelAsync().ConfigureAwait(false);
                return;
            }
            catch (Exception exception)
                when (exception is DoozerException or OperationCanceledException or ObjectDisposedException)
            {
                // If the failure lasts, the ownership check fails too and cancels Lost.
                await Task.Delay(RetryDelay, _time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }

        async Task<bool> IsCanceledAsync()
        {
            var file = await _doozer.GetAsync(_statePath, cancellationToken: stop).ConfigureAwait(false);
            if (file is not null && JobState.Parse(file.Value.Span) is { } state && state.Turn == turn)
            {
                Cancellation = JobRules.FindCancellation(state);
            }

            return Cancellation is not null;
        }
    }
}
