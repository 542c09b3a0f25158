using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Executes one run in its own service scope.</summary>
internal sealed partial class JobRun(
    ScheduledJob job, JobClaim claim, IServiceScopeFactory scopes, StoreClock store, TimeProvider time, JobMeter meter,
    ILogger logger)
{
    private const int MaxErrorLength = 500;

    /// <summary>
    /// Runs the job and records its outcome. A run that is interrupted by a shutdown or a lost claim is left for another process.
    /// </summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var (turn, began) = (claim.State.Turn!, store.Now);
        LogBegins(job.Name, turn.Due, turn.Attempt);
        using var limit = new CancellationTokenSource(job.TimeLimit ?? Timeout.InfiniteTimeSpan, time);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(claim.Lost, stopping, limit.Token);
        var started = time.GetTimestamp();
        string? error = null;
        string? type = null;
        try
        {
            await WorkAsync(turn, end.Token).ConfigureAwait(false);
        }
        catch (Exception exception) when (claim.Lost.IsCancellationRequested || stopping.IsCancellationRequested)
        {
            // Libraries such as gRPC and SqlClient report a cancellation with exception types of their own.
            var reason = claim.Lost.IsCancellationRequested
                ? "this process was partitioned from the cluster or paused"
                : "this process is shutting down";
            LogLeft(exception is OperationCanceledException ? null : exception, job.Name, turn.Due, reason);
            return;
        }
        catch (Exception exception) when (limit.IsCancellationRequested)
        {
            (error, type) = ($"exceeded the time limit of {job.TimeLimit}", "timeout");
            LogFailed(exception is OperationCanceledException ? null : exception, job.Name, turn.Due, error);
        }
        catch (Exception exception)
        {
            (error, type) = ($"{exception.GetType().Name}: {exception.Message}", exception.GetType().FullName);
            LogFailed(exception, job.Name, turn.Due, exception.Message);
        }

        // Disposing unlinks the token, so that deleting the claim does not cancel work that the job left running.
        end.Dispose();
        meter.RecordRun(job.Name, time.GetElapsedTime(started), type);
        error = error?.Length > MaxErrorLength ? error[..MaxErrorLength] : error;
        if (!await claim.TryCompleteAsync(new(turn, began, store.Now, claim.Owner, error)).ConfigureAwait(false))
        {
            LogLate(job.Name, turn.Due);
        }
    }

    private async Task WorkAsync(JobTurn turn, CancellationToken end)
    {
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

    [LoggerMessage(12, LogLevel.Warning, "The job '{Job}' due at {Due} was interrupted and will be retried: {Reason}.")]
    private partial void LogLeft(Exception? exception, string job, DateTimeOffset due, string reason);

    [LoggerMessage(13, LogLevel.Error, "The job '{Job}' due at {Due} failed, and runs again when it is next due: {Reason}")]
    private partial void LogFailed(Exception? exception, string job, DateTimeOffset due, string reason);

    [LoggerMessage(14, LogLevel.Warning,
        "The job '{Job}' due at {Due} finished, but its completion was not recorded in time. Another process may run it again.")]
    private partial void LogLate(string job, DateTimeOffset due);
}
