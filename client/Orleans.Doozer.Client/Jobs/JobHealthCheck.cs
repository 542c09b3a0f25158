using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Orleans.Doozer;

/// <summary>
/// Reports the <see cref="JobProblems"/>, jobs that have another process's schedule, and a cluster that is unreachable or rejects
/// the jobs' writes. The result is at worst degraded, because an application with a failed job can still serve requests.
/// </summary>
internal sealed class JobHealthCheck(IServiceProvider services) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (services.GetService<JobService>() is not { } jobs)
        {
            return HealthCheckResult.Healthy("this application has no jobs");
        }

        var cluster = await new DoozerHealthCheck(services.GetRequiredService<IDoozer>, DoozerHealthCheck.DefaultTimeout, jobs)
            .CheckHealthAsync(context, cancellationToken).ConfigureAwait(false);
        var problems = new[] { cluster }.Where(result => result.Status != HealthStatus.Healthy)
            .Select(result => result.Description)
            .Concat(jobs.FindProblems().Select(job => $"{job.Job} {job.Problem}"))
            .Concat(jobs.FindReplanned().Select(job => $"{job.Job} has the schedule {job.Plan}, set by another process"))
            .ToList();
        return problems.Count == 0
            ? HealthCheckResult.Healthy("all jobs are healthy")
            : HealthCheckResult.Degraded(string.Join("; ", problems));
    }
}
