using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer.Embedded;

/// <summary>
/// Sets Orleans' endpoints, and rejects a later change. Such a change could make the silo unreachable, or open its ports to the
/// network without a secret.
/// </summary>
internal sealed partial class SiloEndpoints(SiloPlan plan)
{
    private const string Remedy =
        "Remove ConfigureEndpoints and the section Orleans:Endpoints, and use the setting Address instead.";

    private readonly Endpoints _planned = new(
        plan.Advertised, plan.Self.SiloPort, plan.Self.GatewayPort, new(plan.Listen, plan.Self.SiloPort),
        new(plan.Listen, plan.Self.GatewayPort));

    private volatile bool _hasReplaced;

    public static void AddTo(IServiceCollection services, SiloPlan plan)
    {
        var endpoints = new SiloEndpoints(plan);
        services.Configure<EndpointOptions>(endpoints.Configure);
        services.AddSingleton<IConfigurationValidator>(silo => new Validator(
            endpoints, silo.GetRequiredService<IOptions<EndpointOptions>>(), silo.GetRequiredService<ILogger<SiloEndpoints>>()));
    }

    private void Configure(EndpointOptions options)
    {
        var earlier = Endpoints.Of(options);
        _hasReplaced = earlier != Endpoints.Of(new()) && earlier != _planned;
        options.AdvertisedIPAddress = _planned.Advertised;
        options.SiloPort = _planned.SiloPort;
        options.GatewayPort = _planned.GatewayPort;
        options.SiloListeningEndpoint = _planned.SiloListener;
        options.GatewayListeningEndpoint = _planned.GatewayListener;
    }

    [LoggerMessage(1, LogLevel.Warning,
        "UseEmbeddedDoozer has replaced the configured endpoints with the ports {SiloPort} and {GatewayPort}. " + Remedy)]
    private static partial void LogReplaced(ILogger logger, int siloPort, int gatewayPort);

    /// <summary>Runs once, when the silo starts.</summary>
    internal sealed class Validator(SiloEndpoints endpoints, IOptions<EndpointOptions> options, ILogger logger)
        : IConfigurationValidator
    {
        public void ValidateConfiguration()
        {
            if (Endpoints.Of(options.Value) != endpoints._planned)
            {
                throw new OrleansConfigurationException(
                    $"UseEmbeddedDoozer: a later call has changed the silo's endpoints, which follow from its address. {Remedy}");
            }

            if (endpoints._hasReplaced)
            {
                LogReplaced(logger, options.Value.SiloPort, options.Value.GatewayPort);
            }
        }
    }

    private sealed record Endpoints(
        IPAddress Advertised, int SiloPort, int GatewayPort, IPEndPoint? SiloListener, IPEndPoint? GatewayListener)
    {
        public static Endpoints Of(EndpointOptions options) => new(
            options.AdvertisedIPAddress, options.SiloPort, options.GatewayPort, options.SiloListeningEndpoint,
            options.GatewayListeningEndpoint);
    }
}
