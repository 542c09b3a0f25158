using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Streaming;
using Orleans.Providers;

[assembly: RegisterProvider("Doozer", "Streaming", "Silo", typeof(ConfiguredStreams))]
[assembly: RegisterProvider("Doozer", "Streaming", "Client", typeof(ConfiguredStreams))]

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Configures streams for <c>Orleans:Streaming:NAME:ProviderType=Doozer</c>, which Aspire's <c>WithStreaming</c> sets.
/// </summary>
internal sealed class ConfiguredStreams : IProviderBuilder<ISiloBuilder>, IProviderBuilder<IClientBuilder>
{
    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = new StreamSection(configurationSection, builder.Configuration);
        StreamRegistration.AddTo(builder, name!, section.Cluster, section.Apply);
    }

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = new StreamSection(configurationSection, builder.Configuration);
        StreamRegistration.AddTo(builder, name!, section.Cluster, section.Apply);
    }
}
