namespace Orleans.Doozer;

/// <summary>A run that is this process's: the job's claim, bound to a lease of its own. So whatever goes wrong, the next process has the run when nobody renews the
/// lease any more.</summary>
internal sealed class JobClaim : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private readonly IDoozer _doozer;
    private readonly Lease _lease;
    private readonly Holding _holding;
    private readonly TimeProvider _time;
    private readonly string _state;
    private readonly string _claim;

    private JobClaim(IDoozer doozer, JobStep.Run step, TransactionResult taken, Lease lease, string owner, long sent, TimeProvider time)
    {
        (_doozer, _lease, _time, State, Revision, Owner) = (doozer, lease, time, step.State, taken.Revision, owner);
        (_state, _claim, Token) = (JobFiles.StateOf(step.Name), JobFiles.ClaimOf(step.Name), taken.Found[1].Stat.Revision);
        _holding = new(doozer, _claim, Token, lease, sent, time);
    }

    /// <summary>The job's state, as this process last wrote it.</summary>
    public JobState State { get; private set; }

    /// <summary>The revision of what this process last wrote.</summary>
    public Revision Revision { get; private set; }

    /// <summary>Higher for each run than for all before it.</summary>
    public Revision Token { get; }

    /// <summary>Who has it, for people.</summary>
    public string Owner { get; }

    /// <summary>Cancelled when another process may have the run.</summary>
    public CancellationToken Lost => _holding.Lost;

    /// <summary>Takes a run; null when the job's files are newer than the step, or when it took so long that the next attempt is better.</summary>
    public static async Task<JobClaim?> TryTakeAsync(
        IDoozer doozer, JobStep.Run step, DateTimeOffset now, TimeSpan leaseTime, string owner, TimeProvider time, CancellationToken cancellationToken)
    {
        var (state, claim, lease, sent) = (JobFiles.StateOf(step.Name), JobFiles.ClaimOf(step.Name), LeaseId.Create(), time.GetTimestamp());

        // In this order: who sees only a part of it does not take the job for free.
        var taken = await doozer.If(state).IsAt(new(step.Revision)).If(claim).IsMissing()
            .Set(lease.Path, LeaseFile.Format(leaseTime, owner)).Set(claim, LockFile.Format(now, owner), lease).Set(state, step.State.Format())
            .Read(lease.Path).Read(claim).CommitAsync(cancellationToken).ConfigureAwait(false);
        if (!taken.Succeeded)
        {
            return null;
        }

        var made = new JobClaim(doozer, step, taken, new Lease(doozer, lease, taken.Found[0].Stat.Revision, leaseTime, sent, time), owner, sent, time);
        if (time.GetElapsedTime(sent) < leaseTime / 2)
        {
            return made;
        }

        // It waited for a cluster that was away. The job would begin, and be lost a moment later.
        await made.DisposeAsync().ConfigureAwait(false);
        return null;
    }

    /// <summary>Begins a transaction that counts only while the run is this process's.</summary>
    public TransactionBuilder Transaction() => new TransactionCondition(new(_holding.CommitAsync), _claim).IsBoundTo(_lease.Id);

    /// <summary>Tells the store that the run has ended.</summary>
    /// <returns>False when another process has it already, or will have it: this one was lost.</returns>
    public async Task<bool> TryEndAsync(JobEnd end)
    {
        // Not Lost: that is cancelled as soon as the claim is gone, also when this has deleted it.
        var (revision, lost) = (Revision, _lease.Lost);
        while (!lost.IsCancellationRequested)
        {
            try
            {
                State = JobRules.End(State, end);
                var result = await _doozer.If(_claim).IsBoundTo(_lease.Id).If(_state).IsAt(revision).Set(_state, State.Format()).Delete(_claim)
                    .Read(_state).Read(_claim).CommitAsync(lost).ConfigureAwait(false);
                if (result.Succeeded)
                {
                    Revision = result.Revision;
                    return true;
                }

                // Somebody has paused the job or changed its plan; or an earlier attempt was carried out after all.
                revision = result.Found[0].Stat.Revision;
                var now = JobState.Parse(result.Found[0].Value.Span);
                if (result.Found[1].Stat.Revision != Token || now is null)
                {
                    // The claim is gone, or it belongs to another process.
                    return now?.Last == end;
                }

                State = now;
            }
            catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException)
            {
                await Task.Delay(Pause, _time, lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception exception) when (exception is DoozerException or OperationCanceledException)
            {
                // Lost meanwhile, or this process may no longer write the job's files.
                return false;
            }
        }

        return false;
    }

    /// <summary>Leaves the run to others, unless it has ended.</summary>
    public async ValueTask DisposeAsync()
    {
        await _holding.DisposeAsync().ConfigureAwait(false);
        await _lease.DisposeAsync().ConfigureAwait(false);
    }
}
