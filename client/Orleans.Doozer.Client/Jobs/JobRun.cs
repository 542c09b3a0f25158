using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Executes one run in its own service scope.</summary>
internal sealed partial class JobRun(
    ScheduledJob job, JobClaim claim, IServiceScopeFactory scopes, StoreClock store, TimeProvider time, JobMeter meter,
    StallMonitor stalls, ILogger logger)
{
    private readonly JobTurn _turn = claim.State.Turn!;

    /// <summary>
    /// Runs the job and records its outcome. A run that is interrupted by a shutdown or a lost claim is left for another process.
    /// </summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var began = store.Now;
        LogBegins(job.Name, _turn.Due, _turn.Attempt);
        var started = time.GetTimestamp();
        var (exception, isOverdue) = await SuperviseAsync(stopping).ConfigureAwait(false);
        var attempt = new JobAttempt(_turn, began, store.Now, claim.Owner, null);
        string? errorType = null;

        // Libraries such as gRPC and SqlClient report a cancellation with exception types of their own.
        var unexpected = exception is OperationCanceledException ? null : exception;
        if (isOverdue)
        {
            errorType = "timeout";
            attempt = Fail(attempt, $"exceeded the time limit of {job.TimeLimit}", exception);
            LogFailed(unexpected, job.Name, _turn.Due, attempt.Error!);
        }
        else if (claim.Cancellation is { } request)
        {
            errorType = JobAttempt.Canceled;
            attempt = attempt.AsCanceled(request);
            LogCanceled(unexpected, job.Name, _turn.Due, request.By);
        }
        else if (exception is not null && FindInterruption(stopping) is { } reason)
        {
            LogLeft(unexpected, job.Name, _turn.Due, reason);
            return;
        }
        else if (exception is not null)
        {
            errorType = exception.GetType().FullName;
            attempt = Fail(attempt, ExceptionText.Summarize(exception), exception);
            LogFailed(exception, job.Name, _turn.Due, exception.Message);
        }

        meter.RecordRun(job.Name, time.GetElapsedTime(started), errorType);
        if (!await claim.TryCompleteAsync(attempt, job.Retries).ConfigureAwait(false))
        {
            LogLate(job.Name, _turn.Due, claim.CompletionFailure);
        }
        else if (JobRules.FindRetry(claim.State) is { } retry)
        {
            LogRetry(job.Name, _turn.Due, retry.At, retry.Number, job.Retries.MaxRetries);
        }
    }

    private static JobAttempt Fail(JobAttempt attempt, string error, Exception? exception) => attempt with
    {
        Outcome = JobAttempt.Failed,
        Error = error,
        Exception = exception is null ? null : ExceptionText.Detail(exception),
    };

    private string? FindInterruption(CancellationToken stopping)
    {
        if (claim.Lost.IsCancellationRequested)
        {
            return "this process was partitioned from the cluster or paused";
        }

        return stopping.IsCancellationRequested ? "this process is shutting down" : null;
    }

    /// <summary>Waits for the job even beyond its time limit, because runs must not overlap.</summary>
    private async Task<(Exception? Exception, bool IsOverdue)> SuperviseAsync(CancellationToken stopping)
    {
        using var limit = new CancellationTokenSource(
            job.TimeLimit ?? Timeout.InfiniteTimeSpan, DedicatedTimers.Callbacks.Replace(time));

        // Disposing unlinks the token, so that deleting the claim does not cancel work that the job left running.
        using var end = CancellationTokenSource.CreateLinkedTokenSource(claim.Lost, claim.Canceled, stopping, limit.Token);

        // Callbacks run in reverse order, so the job's own cannot delay these.
        limit.Token.UnsafeRegister(_ => LogOverdue(job.Name, _turn.Due, job.TimeLimit), null);
        using var watch = stalls.WatchAfter(
            $"the job '{job.Name}' is still running, although its token is canceled; pass the token to all of its work, or "
                + "restart the process",
            StallMonitor.WorkLimit, claim.Lost, claim.Canceled, stopping, limit.Token);
        try
        {
            await WorkAsync(_turn, end.Token).ConfigureAwait(false);
            return (null, limit.IsCancellationRequested);
        }
        catch (Exception exception)
        {
            return (exception, limit.IsCancellationRequested);
        }
    }

    private async Task WorkAsync(JobTurn turn, CancellationToken end)
    {
        BackgroundWork.Leave();
        var scope = scopes.CreateAsyncScope();
        await using var closing = scope.ConfigureAwait(false);
        var run = new ScheduledRun
        {
            Job = job.Name,
            Due = turn.Due,
            FirstDue = turn.First,
            Count = turn.Count,
            Attempt = turn.Attempt,
            Token = claim.Token,
            Services = scope.ServiceProvider,
            Begin = claim.Transaction,
        };
        await job.RunAsync(run, end).ConfigureAwait(false);
    }

    [LoggerMessage(11, LogLevel.Information, "The job '{Job}' due at {Due} is starting, attempt {Attempt}.")]
    private partial void LogBegins(string job, DateTimeOffset due, int attempt);

    [LoggerMessage(12, LogLevel.Warning,
        "The job '{Job}' due at {Due} was interrupted and will be retried: {Reason}. A paused job repeats only manual runs.")]
    private partial void LogLeft(Exception? exception, string job, DateTimeOffset due, string reason);

    [LoggerMessage(13, LogLevel.Error, "The job '{Job}' due at {Due} failed: {Reason}")]
    private partial void LogFailed(Exception? exception, string job, DateTimeOffset due, string reason);

    [LoggerMessage(14, LogLevel.Warning,
        "The job '{Job}' due at {Due} finished, but its completion was not recorded: {Reason}. Another process may repeat it.")]
    private partial void LogLate(string job, DateTimeOffset due, string reason);

    [LoggerMessage(15, LogLevel.Error,
        "The job '{Job}' due at {Due} has exceeded its time limit of {Limit}, and its token is canceled. No other run starts "
        + "until it returns. If it hangs, restart this process, or use 'doozer jobs cancel --force'.")]
    private partial void LogOverdue(string job, DateTimeOffset due, TimeSpan? limit);

    [LoggerMessage(16, LogLevel.Warning, "The job '{Job}' due at {Due} was canceled by {Author}.")]
    private partial void LogCanceled(Exception? exception, string job, DateTimeOffset due, string author);

    [LoggerMessage(17, LogLevel.Information, "The job '{Job}' due at {Due} runs again at {At}, as retry {Number} of {Limit}.")]
    private partial void LogRetry(string job, DateTimeOffset due, DateTimeOffset at, int number, int limit);
}
