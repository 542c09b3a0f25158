using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Health;

/// <summary>Serves <c>/livez</c> and <c>/readyz</c> in the format of the Kubernetes health endpoints.</summary>
internal static class HealthRoutes
{
    /// <summary>Registers the checks that <see cref="NodeProblems"/> defines.</summary>
    public static void AddChecks(IServiceCollection services)
    {
        services.AddSingleton<LocalNode>();
        var checks = services.AddHealthChecks();
        foreach (var check in NodeProblems.Checks)
        {
            checks.Add(new HealthCheckRegistration(
                check.Name,
                provider => new CheckAdapter(check, provider.GetRequiredService<LocalNode>()),
                failureStatus: null,
                tags: [check.Route]));
        }
    }

    public static void Map(IEndpointRouteBuilder routes)
    {
        Map(routes, HealthCheck.LiveRoute);
        Map(routes, HealthCheck.ReadyRoute);
    }

    private static void Map(IEndpointRouteBuilder routes, string name) =>
        routes.MapHealthChecks("/" + name, new HealthCheckOptions
        {
            Predicate = check => check.Tags.Contains(name),
            ResponseWriter = (context, report) => WriteAsync(context, report, name),
        }).WithMetadata(Probe.Instance);

    private static Task WriteAsync(HttpContext context, HealthReport report, string name)
    {
        context.Response.ContentType = "text/plain; charset=utf-8";
        var passed = report.Status != HealthStatus.Unhealthy;
        if (passed && !context.Request.Query.ContainsKey("verbose"))
        {
            return context.Response.WriteAsync("ok", context.RequestAborted);
        }

        var text = new StringBuilder();
        foreach (var (check, entry) in report.Entries)
        {
            text.Append(entry.Status switch
            {
                HealthStatus.Healthy => $"[+]{check} ok\n",
                HealthStatus.Degraded => $"[!]{check} warns: {entry.Description}\n",
                _ => $"[-]{check} failed: {entry.Description}\n",
            });
        }

        text.Append(name).Append(passed ? " check passed\n" : " check failed\n");
        return context.Response.WriteAsync(text.ToString(), context.RequestAborted);
    }

    private sealed class CheckAdapter(HealthCheck check, LocalNode node) : IHealthCheck
    {
        public async Task<HealthCheckResult> CheckHealthAsync(
            HealthCheckContext context, CancellationToken cancellationToken = default) =>
            await node.CheckAsync(check) switch
            {
                null => HealthCheckResult.Healthy(),
                { IsWarning: true } warning => HealthCheckResult.Degraded(warning.Message),
                var failure => HealthCheckResult.Unhealthy(failure.Message),
            };
    }
}
