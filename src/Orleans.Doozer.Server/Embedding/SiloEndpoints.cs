using System.Net;
using Microsoft.Extensions.Logging;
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

    public void Configure(EndpointOptions options)
    {
        var earlier = Endpoints.Of(options);
        _hasReplaced = earlier != Endpoints.Of(new()) && earlier != _planned;
        options.AdvertisedIPAddress = _planned.Advertised;
        options.SiloPort = _planned.SiloPort;
        options.GatewayPort = _planned.GatewayPort;
        options.SiloListeningEndpoint = _planned.SiloListener;
        options.GatewayListeningEndpoint = _planned.GatewayListener;
    }

    public void Validate(EndpointOptions options, ILogger<SiloEndpoints> logger)
    {
        if (Endpoints.Of(options) != _planned)
        {
            throw new OrleansConfigurationException(
                $"UseEmbeddedDoozer: a later call has changed the silo's endpoints, which follow from its address. {Remedy}");
        }

        if (_hasReplaced)
        {
            LogReplaced(logger, options.SiloPort, options.GatewayPort);
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "UseEmbeddedDoozer has replaced the configured endpoints with the ports {SiloPort} and {GatewayPort}. " + Remedy)]
    private static partial void LogReplaced(ILogger logger, int siloPort, int gatewayPort);

    private sealed record Endpoints(
        IPAddress Advertised, int SiloPort, int GatewayPort, IPEndPoint? SiloListener, IPEndPoint? GatewayListener)
    {
        public static Endpoints Of(EndpointOptions options) => new(
            options.AdvertisedIPAddress, options.SiloPort, options.GatewayPort, options.SiloListeningEndpoint,
            options.GatewayListeningEndpoint);
    }
}
