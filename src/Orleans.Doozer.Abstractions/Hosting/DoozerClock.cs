using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Orleans.Doozer;

/// <summary>
/// Identifies the clock of Doozer's protocols, request timeouts and leases. It is independent of the application's
/// <see cref="TimeProvider"/>, which tests often stop.
/// </summary>
public static class DoozerClock
{
    /// <summary>The service key of that <see cref="TimeProvider"/>. The default is the system clock.</summary>
    public const string ServiceKey = "Orleans.Doozer";

    /// <summary>Registers the default. Orleans would otherwise answer this key with the application's clock.</summary>
    internal static void AddTo(IServiceCollection services) => services.TryAddKeyedSingleton(ServiceKey, TimeProvider.System);

    internal static TimeProvider Of(IServiceProvider services) =>
        services.GetKeyedService<TimeProvider>(ServiceKey) ?? TimeProvider.System;
}
