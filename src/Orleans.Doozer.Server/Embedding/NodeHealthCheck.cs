using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Viewer;
using Orleans.Doozer.Viewer.Health;

namespace Orleans.Doozer.Server;

/// <summary>Runs the checks of <c>/livez</c> or <c>/readyz</c> as one health check of the application.</summary>
internal sealed class NodeHealthCheck(string route, ViewerNode viewer, LocalNode node) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        // Without the web UI, nothing else refreshes the node's view of the cluster.
        viewer.PollHealth();
        var checks = NodeProblems.Checks.Where(check => check.Route == route).Select(node.CheckAsync);
        var findings = (await Task.WhenAll(checks).WaitAsync(cancellationToken)).OfType<HealthFinding>().ToList();
        if (findings.Count == 0)
        {
            return HealthCheckResult.Healthy();
        }

        var status =
            findings.TrueForAll(finding => finding.IsWarning) ? HealthStatus.Degraded : context.Registration.FailureStatus;
        return new(status, string.Join("; ", findings.Select(finding => finding.Message).Distinct()));
    }
}
