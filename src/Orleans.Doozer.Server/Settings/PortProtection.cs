using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Connections.Security;
using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Server;

/// <summary>How an application protects the ports of its silo that <c>AddDoozerEndpoints</c> does not open.</summary>
/// <param name="HasRegister">Whether the silo calls <c>UseDoozerClustering</c>.</param>
/// <param name="UsesTls">Whether the silo calls Orleans' <c>UseTls</c>.</param>
internal sealed record PortProtection(bool HasRegister, bool UsesTls)
{
    /// <summary>Gets the section of <c>UseEmbeddedDoozer</c>, or null if the silo makes the individual calls.</summary>
    public string? Section { get; init; }

    /// <summary>Gets the settings that protect all ports of such a silo.</summary>
    public string Remedy => this switch
    {
        { Section: { } section } => $"set the same {section}:Secret or DOOZER_SECRET on all silos, and DOOZER_SECRET on clients",
        { HasRegister: true } =>
            "pass the same 'secret:' to UseDoozerClustering on all silos, and 'identity:' on Orleans clients",
        _ => "call Orleans' UseTls with client certificates on all silos and Orleans clients, and set DOOZER_SECRET for the "
            + "endpoints",
    };

    public static PortProtection Of(IServiceProvider silo)
    {
        // UseTls registers no service and no options of its own, only this callback.
        var usesTls = silo.GetServices<IConfigureOptions<SiloConnectionOptions>>()
            .OfType<ConfigureNamedOptions<SiloConnectionOptions>>()
            .Any(configure => configure.Action?.Method.Module == typeof(TlsOptions).Module);
        return new(silo.GetService<RegisterNode>() is not null, usesTls)
        {
            Section = silo.GetService<IOptions<DoozerEndpointOptions>>()?.Value.Section,
        };
    }
}
