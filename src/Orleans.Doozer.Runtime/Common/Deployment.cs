using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Runtime;

/// <summary>Decides whether a silo's data must last.</summary>
internal static class Deployment
{
    /// <summary>
    /// Determines whether a host runs neither in Development, nor for a build that generates an OpenAPI document.
    /// </summary>
    public static bool IsDeployed(IHostEnvironment? host, string? program = null) =>
        host?.IsDevelopment() != true && !OpenApiBuildDetector.IsGenerator(program ?? OpenApiBuildDetector.EntryAssemblyName);
}
