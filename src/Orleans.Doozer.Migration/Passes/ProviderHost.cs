using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Storage;

namespace Orleans.Doozer;

/// <summary>Runs one side's providers in a silo that is never started, so that no grain, reminder or startup task runs.</summary>
internal sealed class ProviderHost : IAsyncDisposable
{
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromMinutes(1);
    private readonly Dictionary<string, RawStorage> _storages = new(StringComparer.Ordinal);
    private readonly List<SiloLifecycleSubject> _lifecycles = [];
    private readonly RawSerializer _serializer = new();
    private readonly IHost _host;

    /// <param name="role">"source" or "target".</param>
    /// <param name="serviceId">The application's service ID.</param>
    /// <param name="side">The providers.</param>
    public ProviderHost(string role, string serviceId, CopySide side)
    {
        Role = role;
        Side = side;
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(side.Configure);
        var services = builder.Services;
        if (services.Select(FindInstance).OfType<ClientRegistration>().LastOrDefault() is { Uri: null })
        {
            throw new CopyException(
                CopyProblemKind.Configuration,
                $"The {role} uses a store inside the silo, but the copy starts no silo. Describe it with CopySide.Embedded, "
                    + "and do not call UseEmbeddedDoozer there.");
        }

        services.PostConfigure<ClusterOptions>(ids => (ids.ClusterId, ids.ServiceId) = (side.ClusterId, serviceId));
        services.AddSingleton(_serializer).AddSingleton(typeof(IPostConfigureOptions<>), typeof(UseRawSerializer<>));
        StorageNames = new(
            services.Where(service => service.ServiceType == typeof(IGrainStorage))
                .Select(service => service.ServiceKey).OfType<string>(),
            StringComparer.Ordinal);
        HasReminders = services.Any(service => service.ServiceType == typeof(IReminderTable));
        HasMembership = services.Any(service => service.ServiceType == typeof(IMembershipTable));
        Warnings = [.. UnexaminedParts.InServices(services)];
        _host = builder.Build();
    }

    public string Role { get; }

    public CopySide Side { get; }

    public IServiceProvider Services => _host.Services;

    public SortedSet<string> StorageNames { get; }

    public bool HasReminders { get; }

    public bool HasMembership { get; }

    /// <summary>Gets the warnings about registrations that the copy cannot examine.</summary>
    public IReadOnlyList<string> Warnings { get; }

    /// <summary>Gets a storage that has been opened.</summary>
    public RawStorage this[string storage] => _storages[storage];

    public StorageSettings DescribeStorage(string storage) => _serializer.Storages[storage];

    /// <summary>Determines whether two keys have a value, and the same version and bytes.</summary>
    public async Task<bool> ReadsSameRecordAsync(StateKey one, StateKey other, CancellationToken cancellationToken)
    {
        var first = await this[one.Storage].ReadAsync(one, cancellationToken).ConfigureAwait(false);
        var second = await this[other.Storage].ReadAsync(other, cancellationToken).ConfigureAwait(false);
        return first.Bytes is not null && first.ETag == second.ETag && first.Bytes.AsSpan().SequenceEqual(second.Bytes);
    }

    public async Task OpenStorageAsync(string name, CancellationToken cancellationToken)
    {
        _storages[name] = await OpenAsync($"the storage '{name}'", StartAsync, cancellationToken).ConfigureAwait(false);

        async Task<RawStorage> StartAsync(CancellationToken token)
        {
            var storage = Services.GetRequiredKeyedService<IGrainStorage>(name);
            if (!_serializer.Storages.ContainsKey(name))
            {
                throw new CopyException(
                    CopyProblemKind.Configuration,
                    $"The {Role}'s storage '{name}' cannot be copied, because the options of {storage.GetType().Name} do not "
                        + "implement IStorageProviderSerializerOptions. Keep that provider, and add it to SkippedStorages.");
            }

            var lifecycle = new SiloLifecycleSubject(Services.GetRequiredService<ILogger<SiloLifecycleSubject>>());
            (storage as ILifecycleParticipant<ISiloLifecycle>)?.Participate(lifecycle);
            await lifecycle.OnStart(token).ConfigureAwait(false);
            _lifecycles.Add(lifecycle);
            return new(storage);
        }
    }

    /// <summary>Starts a provider within a time limit, because some of them wait for their database indefinitely.</summary>
    public async Task<T> OpenAsync<T>(string provider, Func<CancellationToken, Task<T>> open, CancellationToken cancellationToken)
    {
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            return await CopyException.RequireAsync(
                $"open {provider} of the {Role}",
                () => open(abandoned.Token).WaitAsync(OpenTimeout, cancellationToken),
                cancellationToken).ConfigureAwait(false);
        }
        catch (CopyException)
        {
            await abandoned.CancelAsync().ConfigureAwait(false);
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        using var deadline = new CancellationTokenSource(OpenTimeout);
        foreach (var lifecycle in _lifecycles)
        {
            await lifecycle.OnStop(deadline.Token).ConfigureAwait(false);
        }

        await ((IAsyncDisposable)_host).DisposeAsync().ConfigureAwait(false);
    }

    private static object? FindInstance(ServiceDescriptor service) =>
        service.IsKeyedService ? null : service.ImplementationInstance;
}
