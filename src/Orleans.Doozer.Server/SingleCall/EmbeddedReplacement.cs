using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Embedded;

/// <summary>Implements the setting <c>ReplaceDamaged</c> of a storage silo.</summary>
internal static class EmbeddedReplacement
{
    public static void AddTo(IServiceCollection services, SiloPlan plan, StartupCheck check)
    {
        string[] peers = [.. plan.Peers.Select(peer => peer.Register).Except([plan.Self.Register])];
        services.AddSingleton(_ => new ReplacementSettings(peers, plan.Identity) { HasDoubts = check.FindDoubts().Count > 0 });
        services.Replace(ServiceDescriptor.Singleton(OpenIdentity));
    }

    private static NodeIdentity OpenIdentity(IServiceProvider silo)
    {
        var options = silo.GetRequiredService<IOptions<DoozerOptions>>().Value;
        if (DoozerOptionsValidator.Describe(options) is { } problem)
        {
            throw new OrleansConfigurationException(problem);
        }

        if (StartupReplacement.TryOpen(options, out var damage) is { } identity)
        {
            return identity;
        }

        var host = silo.GetRequiredService<NodeHost>();
        var endpoints = silo.GetRequiredService<IOptions<DoozerEndpointOptions>>().Value;
        var settings = EmbeddedSettings.Read(endpoints, options, host.Replacement!.Identity);
        var stopping = silo.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;

        // The node's ID is the silo's name, which Orleans reads while the host constructs its services. No asynchronous step of
        // the startup comes earlier, so the starting thread must wait here.
        return Task.Run(() => ReplaceAsync(damage, host, settings, stopping), stopping).GetAwaiter().GetResult();
    }

    private static async Task<NodeIdentity> ReplaceAsync(
        string damage, NodeHost host, NodeSettings settings, CancellationToken stopping)
    {
        // The web port answers the liveness probe of a waiting silo.
        using var viewer = new ViewerNode();
        await using var web = settings.Web is null ? null : await WebUi.StartAsync(settings, settings.Web, viewer, host.Logging);
        return await StartupReplacement.RunAsync(damage, host, settings, viewer, stopping);
    }
}
