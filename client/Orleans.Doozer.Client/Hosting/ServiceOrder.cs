using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>Finds the services that <see cref="WorkerShutdown"/> makes a worker overtake in the host's order of stops.</summary>
internal static class ServiceOrder
{
    /// <summary>Returns an application's service that is registered after a worker and before Orleans, or null.</summary>
    public static IHostedService? FindOvertaken(IEnumerable<IHostedService> services, IHostedService worker)
    {
        var later = services.SkipWhile(service => service != worker).Skip(1).ToList();
        var orleans = later.FindIndex(IsOrleans);
        if (orleans < 0)
        {
            return null;
        }

        return later[..orleans].Find(RunsApplicationCode);
    }

    // The hosted service of a silo is not public, so only its assembly identifies it.
    private static bool IsOrleans(IHostedService service) =>
        service is IClusterClient || AssemblyOf(service) == "Orleans.Runtime";

    private static bool RunsApplicationCode(IHostedService service)
    {
        if (AssemblyOf(service) is "Orleans.Doozer.Common" or "Orleans.Doozer.Client" or "Orleans.Doozer.DataProtection")
        {
            return service is JobService or IElectedService;
        }

        // Health checks, data protection and Aspire's service defaults add hosted services that feed no worker.
        return AssemblyOf(service).Split('.')[0] is not ("Microsoft" or "OpenTelemetry");
    }

    private static string AssemblyOf(IHostedService service) => service.GetType().Assembly.GetName().Name ?? "";
}
