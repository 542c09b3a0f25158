using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer;

/// <summary>What a client cannot do without. If it is missing, no waiting helps: so it is told at once, with what to change.</summary>
internal static class Prerequisites
{
    /// <summary>The application's client, for a part of the application that works with it.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="verb">What the application has called to have that part.</param>
    /// <exception cref="InvalidOperationException">The application has no client.</exception>
    public static IDoozer RequireClient(IServiceProvider services, string verb) => services.GetService<IDoozer>() ?? throw new InvalidOperationException(
        $"{verb} needs a client of the cluster, and this application has none. Add services.AddDoozerClient(\"doozer:?ca=host:8046\"), with the address of the cluster.");

    /// <exception cref="InvalidOperationException">The application has no Orleans client, and is no silo.</exception>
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
