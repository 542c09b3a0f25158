using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Persistence;
using Orleans.Storage;

namespace Orleans.Doozer.Migration;

/// <summary>Creates the application's own storages in order to read their options. It does not start them.</summary>
internal sealed class OldStorages(IServiceProvider services)
{
    private readonly ConcurrentDictionary<string, IStorageProviderSerializerOptions> _options = [];

    /// <summary>Keeps the present registrations of some storages available after they have been replaced.</summary>
    public static void AddTo(IServiceCollection services, IEnumerable<string> storages)
    {
        services.AddSingleton<OldStorages>().AddSingleton(typeof(IPostConfigureOptions<>), typeof(Recorder<>));
        foreach (var name in storages)
        {
            var create = FindFactory(services, name);
            services.AddKeyedSingleton(new Key(name), (provider, _) => (object)create(provider));
        }
    }

    /// <summary>Returns the function that creates a storage as it is registered now.</summary>
    public static Func<IServiceProvider, IGrainStorage> FindFactory(IServiceCollection services, string name)
    {
        var storage = services.Last(service => service.ServiceType == typeof(IGrainStorage) && Equals(service.ServiceKey, name));
        return provider => (IGrainStorage)(storage.KeyedImplementationInstance
            ?? storage.KeyedImplementationFactory?.Invoke(provider, name)
            ?? ActivatorUtilities.CreateInstance(provider, storage.KeyedImplementationType!));
    }

    public IGrainStorage this[string name] => (IGrainStorage)services.GetRequiredKeyedService<object>(new Key(name));

    public bool IsInMemory(string name) => this[name] is MemoryGrainStorage;

    /// <summary>Returns the options of a provider whose keys can be listed, or null.</summary>
    public IStorageProviderSerializerOptions? FindKnownOptions(string name) => this[name] switch
    {
        RedisGrainStorage => Get<RedisStorageOptions>(name),
        AdoNetGrainStorage => Get<AdoNetGrainStorageOptions>(name),
        AzureBlobGrainStorage => Get<AzureBlobStorageOptions>(name),
        AzureTableGrainStorage => Get<AzureTableStorageOptions>(name),
        _ => null,
    };

    public IGrainStorageSerializer GetSerializer(string name) =>
        (FindKnownOptions(name) ?? _options.GetValueOrDefault(name))?.GrainStorageSerializer ?? throw Application.Invalid(
            $"the storage '{name}' cannot move, because the options of {this[name].GetType().Name} do not show its serializer. "
                + "Add its name to SkippedStorages.");

    private T Get<T>(string name) => services.GetRequiredService<IOptionsMonitor<T>>().Get(name);

    private sealed record Key(string Name);

    /// <summary>Finds the options of providers that this package does not reference.</summary>
    private sealed class Recorder<TOptions>(OldStorages storages) : IPostConfigureOptions<TOptions>
        where TOptions : class, IStorageProviderSerializerOptions
    {
        public void PostConfigure(string? name, TOptions options)
        {
            if (name is not null && options is not DoozerGrainStorageOptions)
            {
                storages._options[name] = options;
            }
        }
    }
}
