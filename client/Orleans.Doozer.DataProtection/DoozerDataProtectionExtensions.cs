using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Orleans.Doozer;

#pragma warning disable IDE0130 // The method belongs in the namespace of the other PersistKeysTo methods.

namespace Microsoft.AspNetCore.DataProtection;

/// <summary>Stores ASP.NET Core Data Protection keys in a Doozer cluster.</summary>
public static class DoozerDataProtectionExtensions
{
    /// <summary>Shares one key ring among all instances of an application, so that each can read the cookies and tokens that
    /// the others protect. New and revoked keys reach all instances through a watch. Requires a registered
    /// <see cref="IDoozer"/>.</summary>
    /// <param name="builder">The result of <c>AddDataProtection</c>.</param>
    /// <param name="application">The name under <c>/keys</c> that holds the keys. It is also the Data Protection application
    /// name, unless <c>SetApplicationName</c> is called after this method. An earlier call with another name fails the
    /// host's start.</param>
    /// <remarks>New keys are encrypted if a Doozer grain storage of the silo encrypts, or if the ring has an encrypted
    /// key.</remarks>
    public static IDataProtectionBuilder PersistKeysToDoozer(this IDataProtectionBuilder builder, string application)
    {
        ArgumentNullException.ThrowIfNull(builder);
        var directory = KeyFiles.DirectoryOf(application);
        var services = builder.Services;
        services.AddSingleton(provider => new KeyFiles(
            RequireClient(provider), directory, new(provider.GetServices<StorageEncryption>()), TimeOf(provider),
            provider.GetService<IServiceLifecycle>()));
        services.AddOptions<KeyManagementOptions>()
            .Configure<IServiceProvider>((options, provider) => options.XmlRepository = provider.GetRequiredService<KeyFiles>());
        SetApplicationName(services, application);
        AddRefresher(services);
        KeyRingPreload.AddTo(services);
        return builder;
    }

    // The default name is the content root, which can differ between instances.
    private static void SetApplicationName(IServiceCollection services, string application)
    {
        // Existing data may be protected under either name, so only a later call of SetApplicationName can settle a conflict.
        string? conflicting = null;
        services.AddOptions<DataProtectionOptions>()
            .Configure<IServiceProvider>((options, provider) =>
            {
                var earlier = options.ApplicationDiscriminator;
                options.ApplicationDiscriminator = application;
                if (earlier is not null && earlier != application && earlier != provider.GetApplicationUniqueIdentifier())
                {
                    conflicting = earlier;
                    options.ApplicationDiscriminator = null;
                }
            })
            .PostConfigure(options =>
            {
                if (conflicting is not null && options.ApplicationDiscriminator is null)
                {
                    throw new InvalidOperationException(
                        $"PersistKeysToDoozer(\"{application}\") would replace the application name '{conflicting}', and data "
                        + $"protected under that name would be unreadable. To keep '{conflicting}', move SetApplicationName "
                        + $"after PersistKeysToDoozer. To use '{application}', delete the call of SetApplicationName.");
                }
            })
            .ValidateOnStart();
    }

    // Only the key ring provider gets the wrapper: the application still resolves its own IKeyManager.
    private static void AddRefresher(IServiceCollection services)
    {
        // There is no type after an earlier call, or when the application has a provider with its own caching.
        if (services.LastOrDefault(service => service.ServiceType == typeof(IKeyRingProvider))?.ImplementationType is not { } type
            || type.Assembly != typeof(IKeyRingProvider).Assembly)
        {
            return;
        }

        services.AddSingleton<KeySupplier>();
        services.AddSingleton<ExpiringKeyManager>();
        services.Replace(ServiceDescriptor.Singleton(provider => (IKeyRingProvider)ActivatorUtilities.CreateInstance(
            provider, type, provider.GetRequiredService<ExpiringKeyManager>(), CreateRingOptions(provider))));
        services.AddHostedService(provider => ActivatorUtilities.CreateInstance<KeyRingRefresher>(
            provider, RequireClient(provider), TimeOf(provider)));
    }

    // A load that may not ask for a key fails without one. KeySupplier applies the application's choice instead.
    private static IOptions<KeyManagementOptions> CreateRingOptions(IServiceProvider provider) => Options.Create(
        new KeyManagementOptions { NewKeyLifetime = provider.GetRequiredService<IOptions<KeyManagementOptions>>().Value.NewKeyLifetime });

    private static TimeProvider TimeOf(IServiceProvider provider) => provider.GetService<TimeProvider>() ?? TimeProvider.System;

    private static IDoozer RequireClient(IServiceProvider provider) => provider.GetService<IDoozer>()
        ?? throw new InvalidOperationException(
            "PersistKeysToDoozer needs a client of the cluster, but none is registered. "
            + "Call services.AddDoozerClient(\"doozer:?ca=host:8046\") with the address of the cluster.");
}
