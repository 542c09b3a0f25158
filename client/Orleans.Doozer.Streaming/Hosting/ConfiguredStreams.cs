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
    private const string Store = nameof(DoozerStreamOptions.Store);
    private const string MaxAttempts = nameof(DoozerStreamOptions.MaxAttempts);
    private const string Encrypt = nameof(DoozerStreamOptions.Encrypt);

    public void Configure(ISiloBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = Open(configurationSection);
        StreamRegistration.AddTo(builder, name!, section.ReadCluster(builder.Configuration), ReadOptions(section));
    }

    public void Configure(IClientBuilder builder, string? name, IConfigurationSection configurationSection)
    {
        var section = Open(configurationSection);
        StreamRegistration.AddTo(builder, name!, section.ReadCluster(builder.Configuration), ReadOptions(section));
    }

    private static ProviderSection Open(IConfigurationSection section) =>
        ProviderSection.Open(section, Store, MaxAttempts, Encrypt);

    private static Action<DoozerStreamOptions> ReadOptions(ProviderSection section)
    {
        var store = section.ReadName(Store);
        var maxAttempts = section.ReadNumber(MaxAttempts);
        var encrypt = section.ReadFlag(Encrypt);
        return options =>
        {
            options.Store = store ?? options.Store;
            options.MaxAttempts = maxAttempts ?? options.MaxAttempts;
            options.Encrypt = encrypt ?? options.Encrypt;
        };
    }
}
