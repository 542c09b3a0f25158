using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using OpenTelemetry;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Code samples of the runbooks for embedded silos, kept here so that they compile.</summary>
internal static class Snippets
{
    public static void ExportTelemetry(IHostApplicationBuilder builder)
    {
        builder.Services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics.AddMeter("Orleans.Doozer*"))
            .WithTracing(tracing => tracing.AddSource("Orleans.Doozer.Client"))
            .UseOtlpExporter();
    }
}
