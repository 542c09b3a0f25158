using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Grains;
using Orleans.Metadata;

namespace Orleans.Doozer;

/// <summary>Makes a silo without <c>AddDoozer</c> send all calls for Doozer's grains to the storage silos.</summary>
internal static class RoutingSilo
{
    private const string RuntimeAssembly = "Orleans.Doozer.Runtime";

    public static void AddTo(IServiceCollection services)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported
            || Type.GetType(SiloMembers.ResolverInterface) is not { } resolver
            || services.Any(service => service.ServiceType == typeof(IStoreRouter)))
        {
            return;
        }

        GrainNameMonitor.AddTo(services);
        services.AddSingleton<IOutgoingGrainCallFilter>(provider => new CallingSiloFilter(provider));
        services.AddSingleton<IStoreRouter>(provider => new StoreRouter(provider));
        services.AddSingleton(resolver, provider => DirectoryResolver.Create(resolver, provider));
        services.AddOptions<GrainTypeOptions>().PostConfigure<IServiceProviderIsService>((types, registered) =>
        {
            if (registered.IsService(typeof(ILocalSiloDetails)) && !registered.IsService(typeof(INodeRecords)))
            {
                // Orleans would otherwise activate these grains in every silo that references their package.
                types.Classes.RemoveWhere(type => type.Assembly.GetName().Name == RuntimeAssembly);
            }
        });
    }

    /// <summary>Implements <c>TryResolveGrainDirectory(grainType, properties, out directory)</c>.</summary>
    [SuppressMessage("Performance", "CA1852", Justification = "DispatchProxy derives from this class.")]
    internal class DirectoryResolver : DispatchProxy
    {
        private IServiceProvider _silo = null!;

        [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "It is registered only if dynamic code is supported.")]
        [UnconditionalSuppressMessage("Trimming", "IL2067", Justification = "Orleans calls the interface's only method.")]
        public static object Create(Type contract, IServiceProvider silo)
        {
            var resolver = (DirectoryResolver)Create(contract, typeof(DirectoryResolver));
            resolver._silo = silo;
            return resolver;
        }

        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var type = (GrainType)args![0]!;

            // Orleans caches the answer for good, so it must not depend on which storage silos are active now.
            var isRouted = GrainNames.NameOf(type) is GrainNames.Store or GrainNames.Watch or GrainNames.Directory
                && GrainNames.FindApplicationClass(args[1] as GrainProperties) is null
                && !_silo.GetRequiredService<IClusterManifestProvider>().LocalGrainManifest.Grains.ContainsKey(type);
            args[2] = isRouted ? _silo.GetRequiredService<IStoreRouter>() : null;
            return isRouted;
        }
    }
}
