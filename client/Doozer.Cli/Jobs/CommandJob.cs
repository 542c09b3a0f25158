using System.Globalization;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Locks;
using Orleans.Doozer;

namespace Doozer.Cli.Jobs;

/// <summary>
/// Runs a command each time it is due, unless another machine has claimed the run. It follows the same rules as .NET clients
/// (<see cref="JobScheduler"/>).
/// </summary>
internal sealed class CommandJob(
    VerbContext context, LockClient locks, string name, JobPlan plan, TimeSpan leaseTime, CommandSignals signals)
{
    // This bounds how long it takes to notice that the machine was suspended.
    private static readonly TimeSpan MaxIdleTime = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan TimerMargin = TimeSpan.FromMilliseconds(1);
    private static readonly TimeSpan ClaimGracePeriod = TimeSpan.FromSeconds(2);
    private const string Application = "doozer job";
    private readonly DoozerClient doozer = locks.Client;
    private readonly JobStore store = new(locks.Client);
    private bool isSharingReported;
    private JobPlan? reportedPlan;

    internal JobRetryPolicy Retries { get; init; }

    /// <summary>Runs the job on its schedule until interrupted.</summary>
    /// <returns>The exit code of the command that was running at the interrupt.</returns>
    /// <exception cref="OperationCanceledException">No command was running at the interrupt.</exception>
    internal async Task<int> RunAsync(CancellationToken interrupted)
    {
        var clock = new StoreClock(doozer.GetTimeAsync, context.Console.Time);
        var scheduler = new JobScheduler(new Dictionary<string, JobPlan> { [name] = plan }, context.Console.Random, Application);
        while (true)
        {
            JobEntry job = await store.ReadAsync(name, interrupted);
            UpdateScheduler(scheduler, job);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(interrupted);
            Task changing = WaitForChangeAsync(job.Seen, stop.Token);
            JobStep step = await DecideAsync(scheduler, clock, changing, interrupted);
            await stop.CancelAsync();
            await changing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (step is JobStep.Save save && await store.TrySaveAsync(name, new(save.Revision), save.State, interrupted))
            {
                scheduler.RecordSave(save, 0, clock.Now);
                if (save.RewoundFrom is { } ahead)
                {
                    context.Console.WriteError(
                        $"doozer: the cluster's clock was set back, so the job is next due at {save.State.Next:u} "
                        + $"instead of {ahead:u}; due times that ran early run again");
                }
            }
            else if (step is JobStep.Run run && await RunAsync(run, clock, interrupted) is { } status)
            {
                return status;
            }
        }
    }

    private void UpdateScheduler(JobScheduler scheduler, JobEntry job)
    {
        scheduler.Reset(name);
        if (job.State is not null && scheduler.ApplyWrite(JobFiles.StateOf(name), job.State.Format(), job.Revision.Value) is { } problem)
        {
            context.Console.WriteError($"doozer: cannot read the schedule that another process stored, so only other processes "
                + $"run this job: {problem}");
        }

        if (!isSharingReported && scheduler.FindShared().FirstOrDefault().Application is { } other)
        {
            isSharingReported = true;
            context.Console.WriteError($"doozer: the application {other} has a job of this name too, so each run happens in "
                + "only one of them; choose another name, unless both do the same work");
        }

        if (scheduler.FindReplanned().FirstOrDefault().Plan is { } replanned && replanned != reportedPlan)
        {
            reportedPlan = replanned;
            context.Console.WriteError($"doozer: a process that started later changed the schedule to {replanned}; the change "
                + "outlives that process, so restart this command to revert it");
        }

        if (job.Owner is not null)
        {
            scheduler.ApplyWrite(JobFiles.ClaimOf(name), [], job.Seen.Value);
        }
    }

    /// <summary>Waits for the next step. It returns an idle step if the job's files change first.</summary>
    private async Task<JobStep> DecideAsync(JobScheduler scheduler, StoreClock clock, Task changing, CancellationToken interrupted)
    {
        while (true)
        {
            DateTimeOffset now = clock.Now;
            JobStep step = scheduler.Next(now, hasCapacity: true);
            if (clock.IsTooOldFor(step))
            {
                await clock.SyncAsync(interrupted);
                continue;
            }

            if (step is not JobStep.Wait rest || changing.IsCompleted)
            {
                return step;
            }

            TimeSpan time = rest.Until is { } due && due - now < MaxIdleTime ? due - now + TimerMargin : MaxIdleTime;
            await changing.WaitAsync(time, context.Console.Time, interrupted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            interrupted.ThrowIfCancellationRequested();
        }
    }

    private async Task WaitForChangeAsync(Revision seen, CancellationToken stop)
    {
        try
        {
            await locks.WaitForChangeAsync(JobFiles.AllOf(name), seen.Next, stop);
        }
        catch (DoozerTooLateException)
        {
            // The connection broke after a wait longer than the history, or the store was replaced. The caller rereads the job.
        }
    }

    /// <summary>Runs the command, unless another machine claims the run first.</summary>
    /// <returns>The command's exit code if it was interrupted; otherwise null.</returns>
    private async Task<int?> RunAsync(JobStep.Run step, StoreClock clock, CancellationToken interrupted)
    {
        // After an interrupt, a healthy cluster still answers, so the claim can be released. Otherwise it expires with its lease.
        using var abandoned = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Console.Time);
        await using var abandoning = interrupted.Register(() => abandoned.CancelAfter(ClaimGracePeriod));
        await using JobClaim? claim = await JobClaim.TryAcquireAsync(
            doozer, step, clock.Now, leaseTime, context.Owner, context.Console.Time, abandoned.Token);
        if (claim is null)
        {
            return null;
        }

        JobTurn turn = claim.State.Turn!;
        DateTimeOffset began = clock.Now;
        var variables = new Dictionary<string, string>
        {
            ["DOOZER_JOB_DUE"] = JobText.Format(turn.Due),
            ["DOOZER_JOB_COUNT"] = turn.Count.ToString(CultureInfo.InvariantCulture),
            ["DOOZER_JOB_ATTEMPT"] = turn.Attempt.ToString(CultureInfo.InvariantCulture),
        };
        using var lost = CancellationTokenSource.CreateLinkedTokenSource(claim.Lost, claim.Canceled, locks.Refused);
        int? status = await LockedCommand.RunAsync(
            context, signals, claim.Token, JobFiles.ClaimOf(name), variables, () => leaseTime / 10, lost.Token, interrupted);
        signals.Receiver = null;

        // Read this now: an interrupt that arrives after the command has exited did not affect it.
        bool wasInterrupted = interrupted.IsCancellationRequested;
        var attempt = new JobAttempt(turn, began, clock.Now, claim.Owner, status == 0 ? null : $"exit code {status}");
        if (status is null && claim.Cancellation is { } request)
        {
            // If this write fails, the next process that sees the unclaimed run records the cancellation.
            context.Console.WriteError($"doozer: the run of {JobText.Format(turn.Due)} was canceled, so the command was "
                + "terminated");
            await claim.TryCompleteAsync(attempt.AsCanceled(request));
        }
        else if (status is null)
        {
            context.Console.WriteError($"doozer: the run of {variables["DOOZER_JOB_DUE"]} was lost, so the command was "
                + "terminated; another machine will retry it unless it was canceled");
        }
        else if ((status == 0 || !wasInterrupted) && !await claim.TryCompleteAsync(attempt, Retries))
        {
            // Without a recorded completion, another machine repeats the run, as it does after an interrupt.
            context.Console.WriteError($"doozer: the run's completion was not recorded: {claim.CompletionFailure}; "
                + "another machine may run it again");
        }

        return wasInterrupted ? status : null;
    }
}
