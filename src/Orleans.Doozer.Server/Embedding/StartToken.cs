using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Server;

/// <summary>
/// Decorates the host's lifetime, which alone receives the token of <c>StartAsync</c> before the host constructs its services.
/// A damaged silo waits during that construction.
/// </summary>
internal sealed class StartToken(IServiceProvider services) : IHostLifetime
{
    private static readonly object InnerKey = new();

    /// <summary>Gets the token, which <c>StopApplication</c> cancels too, or null if the host has not passed it.</summary>
    public CancellationToken? Token { get; private set; }

    // The lifetime needs a logger, which may depend on the silo's name, and so on this object.
    private IHostLifetime Inner => field ??= (IHostLifetime)services.GetRequiredKeyedService<object>(InnerKey);

    /// <summary>Decorates the lifetime that is registered now. The container still creates and disposes that one.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var inner = services.LastOrDefault(service => service.ServiceType == typeof(IHostLifetime) && !service.IsKeyedService);
        if (inner is null)
        {
            return;
        }

        services.Remove(inner);
        services.Add(inner switch
        {
            { ImplementationInstance: { } instance } => new(typeof(object), InnerKey, instance),
            { ImplementationFactory: { } create } => new(typeof(object), InnerKey, (silo, _) => create(silo), inner.Lifetime),
            _ => new ServiceDescriptor(typeof(object), InnerKey, inner.ImplementationType!, inner.Lifetime),
        });
        services.AddSingleton<StartToken>();
        services.AddSingleton<IHostLifetime>(silo => silo.GetRequiredService<StartToken>());
    }

    public Task WaitForStartAsync(CancellationToken cancellationToken)
    {
        Token = cancellationToken;
        return Inner.WaitForStartAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => Inner.StopAsync(cancellationToken);
}
