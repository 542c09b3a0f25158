using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using StackExchange.Redis;

namespace Orleans.Doozer.Migration;

/// <summary>
/// Lets a silo read the options of its old providers while Redis is off. With Aspire's settings, those options resolve a
/// multiplexer, which connects when it is created. They get one that is created on its first use instead.
/// </summary>
internal sealed class LazyRedis(IServiceProvider services) : IKeyedServiceProvider
{
    public static void AddTo(IServiceCollection services)
    {
        for (var index = 0; index < services.Count; index++)
        {
            var service = services[index];
            if (ConfiguresProvider(service.ServiceType) && service.ImplementationFactory is { } create)
            {
                services[index] = new(service.ServiceType, provider => create(new LazyRedis(provider)), service.Lifetime);
            }
        }
    }

    public object? GetService(Type serviceType) =>
        serviceType == typeof(IServiceProvider) ? this : Defer(serviceType, null) ?? services.GetService(serviceType);

    public object? GetKeyedService(Type serviceType, object? serviceKey) =>
        Defer(serviceType, serviceKey) ?? services.GetKeyedService(serviceType, serviceKey);

    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        Defer(serviceType, serviceKey) ?? services.GetRequiredKeyedService(serviceType, serviceKey);

    private static bool ConfiguresProvider(Type service) => service.HasSameMetadataDefinitionAs(typeof(IConfigureOptions<>))
        && service.GenericTypeArguments
            is [{ Name: "RedisStorageOptions" or "RedisClusteringOptions" or "RedisReminderTableOptions" }];

    private Multiplexer? Defer(Type type, object? key)
    {
        if (type != typeof(IConnectionMultiplexer)
            || !services.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(type, key))
        {
            return null;
        }

        var proxy = (Multiplexer)DispatchProxy.Create(type, typeof(Multiplexer));
        proxy.Target = new(() => services.GetRequiredKeyedService(type, key), LazyThreadSafetyMode.PublicationOnly);
        return proxy;
    }

    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from this class.")]
    private class Multiplexer : DispatchProxy
    {
        public Lazy<object> Target { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) =>
            targetMethod!.Invoke(Target.Value, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
