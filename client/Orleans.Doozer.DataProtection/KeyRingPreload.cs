using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer;

/// <summary>
/// Skips Data Protection's blocking load of the key ring if it precedes the start of the application's silo or Orleans client.
/// The two could wait for each other, so <see cref="KeyRingRefresher"/> loads the keys afterward instead.
/// </summary>
internal sealed class KeyRingPreload(IKeyRingProvider keys, KeyFiles files) : IKeyRingProvider
{
    /// <summary>Gives this provider to Data Protection's hosted service, and to nothing else.</summary>
    [UnconditionalSuppressMessage("Trimming", "IL2060", Justification = "The registration preserves the constructors.")]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "The type argument is a class.")]
    public static void AddTo(IServiceCollection services)
    {
        var original = services.FirstOrDefault(service => service.ServiceType == typeof(IHostedService)
            && service.ImplementationType?.Assembly == typeof(IKeyRingProvider).Assembly);
        if (original is null)
        {
            return;
        }

        // The factory must declare the service's type. Otherwise, the next AddDataProtection would register the service again.
        var describe = typeof(KeyRingPreload).GetMethod(nameof(Describe))!.MakeGenericMethod(original.ImplementationType!);
        services[services.IndexOf(original)] = (ServiceDescriptor)describe.Invoke(null, null)!;
    }

    public static ServiceDescriptor Describe<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>()
        where T : class, IHostedService =>
        ServiceDescriptor.Singleton<IHostedService, T>(provider =>
            ActivatorUtilities.CreateInstance<T>(provider, ActivatorUtilities.CreateInstance<KeyRingPreload>(provider)));

    public IKeyRing GetCurrentKeyRing()
    {
        if (files.IsOrleansPending)
        {
            return new EmptyKeyRing();
        }

        return keys.GetCurrentKeyRing();
    }

    // The hosted service discards the ring.
    private sealed class EmptyKeyRing : IKeyRing
    {
        public IAuthenticatedEncryptor? DefaultAuthenticatedEncryptor => null;

        public Guid DefaultKeyId => Guid.Empty;

        public IAuthenticatedEncryptor? GetAuthenticatedEncryptorByKeyId(Guid keyId, out bool isRevoked)
        {
            isRevoked = false;
            return null;
        }
    }
}
