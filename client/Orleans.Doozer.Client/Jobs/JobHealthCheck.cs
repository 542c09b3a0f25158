using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>
/// Reports jobs that failed in their last run, exceed their time limit, are late or have another process's schedule, and a
/// cluster that is unreachable or rejects the jobs' writes. The result is at worst degraded, because an application with a failed
/// job can still serve requests.
/// </summary>
internal sealed class JobHealthCheck(IServiceProvider services) : IHealthCheck
{
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (services.GetService<JobService>() is not { } jobs)
        {
            return HealthCheckResult.Healthy("this application has no jobs");
        }

        var cluster = await new DoozerHealthCheck(services.GetRequiredService<IDoozer>, DoozerHealthCheck.DefaultTimeout, jobs)
            .CheckHealthAsync(context, cancellationToken).ConfigureAwait(false);
        var (late, failed) = jobs.FindProblems();
        var problems = new[] { cluster }.Where(result => result.Status != HealthStatus.Healthy)
            .Select(result => result.Description)
            .Concat(jobs.FindOverrunning().Select(job => $"{job.Job} is still running after its time limit of {job.Limit}"))
            .Concat(late.Where(job => job.Delay > Tolerance).Select(job => $"{job.Job} is late by {FormatDelay(job.Delay)}"))
            .Concat(jobs.FindReplanned().Select(job => $"{job.Job} has the schedule {job.Plan}, set by another process"))
            .Concat(failed.Select(job => $"{job.Job} failed: {job.Error}")).ToList();
        return problems.Count == 0
            ? HealthCheckResult.Healthy("all jobs are healthy")
            : HealthCheckResult.Degraded(string.Join("; ", problems));
    }

    private static string FormatDelay(TimeSpan delay) =>
        $"{(delay.Days > 0 ? $"{delay.Days} days and " : "")}{delay:hh\\:mm\\:ss}";
}
