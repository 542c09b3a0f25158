using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>Tells of jobs that failed when they last ran, are late or have got another schedule, and of a cluster that is away: then none runs. An application whose report failed can still serve.</summary>
internal sealed class JobHealthCheck(IServiceProvider services) : IHealthCheck
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (services.GetService<JobService>() is not { } jobs)
        {
            return HealthCheckResult.Healthy("this application has no jobs");
        }

        var cluster = await new DoozerHealthCheck(services.GetRequiredService<IDoozer>, DoozerHealthCheck.Patience).CheckHealthAsync(context, cancellationToken).ConfigureAwait(false);
        var (late, failed) = jobs.FindTroubles();
        var troubles = new[] { cluster }.Where(result => result.Status != HealthStatus.Healthy).Select(result => $"no job can "
            + $"start: {result.Description}")
            .Concat(jobs.IsStartOverdue ? ["no job can start: the application has not finished starting"] : [])
            .Concat(late.Where(job => job.Delay > Tolerance).Select(job => $"{job.Job} is late by {(job.Delay.Days > 0 ? $"{job.Delay.Days} days and " : "")}{job.Delay:hh\\:mm\\:ss}"))
            .Concat(jobs.FindReplanned().Select(job => $"{job.Job} has the schedule {job.Plan}, set by another process"))
            .Concat(failed.Select(job => $"{job.Job} failed: {job.Error}")).ToList();
        return troubles.Count == 0 ? HealthCheckResult.Healthy("all jobs are "
            + "healthy") : HealthCheckResult.Degraded(string.Join("; ", troubles));
    }
}
