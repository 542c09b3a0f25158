using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>
/// Checks for required services. Waiting cannot fix a missing one, so the checks fail fast and name the remedy.
/// </summary>
internal static class Prerequisites
{
    /// <summary>Resolves the application's client for the feature that <paramref name="methodName"/> registered.</summary>
    /// <exception cref="InvalidOperationException">The application has no client.</exception>
    public static IDoozer RequireClient(IServiceProvider services, string methodName) =>
        services.GetService<IDoozer>() ?? throw new InvalidOperationException(
            $"{methodName} needs a client of the cluster, and this application has none. "
            + "Add services.AddDoozerClient(\"doozer:?ca=host:8046\"), with the address of the cluster.");

    /// <exception cref="InvalidOperationException">The application has no Orleans client and is not a silo.</exception>
    public static void RequireGrains(IServiceProvider services)
    {
        if (services.GetService<IServiceProviderIsService>()?.IsService(typeof(IGrainFactory)) == false)
        {
            throw new InvalidOperationException(
                "AddDoozerClient() without an address uses the Orleans client of the application, and this application has none. "
                + "Pass the address of the cluster, such as AddDoozerClient(\"doozer:?ca=host:8046\").");
        }
    }
}
