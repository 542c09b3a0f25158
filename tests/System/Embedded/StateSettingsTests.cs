using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests the settings for the grain state and the history of an embedded silo.</summary>
public sealed class StateSettingsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-state-settings-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("Default", true, true)]
    [InlineData("PubSubStore", true, true)]
    [InlineData("photos", false, true)]
    [InlineData("prices", true, false)]
    public async Task Settings_OfTheSilo_ApplyUnlessAStorageHasItsOwn(string storage, bool? compress, bool? encrypt)
    {
        await using var services = CreateBuilder().Services.BuildServiceProvider();

        var options = services.GetRequiredService<IOptionsMonitor<DoozerGrainStorageOptions>>().Get(storage);

        Assert.Equal((compress, encrypt), (options.Compress, options.Encrypt));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Silo_MustEncryptAndHasNoKey_DoesNotStart()
    {
        using var host = CreateBuilder().Build();

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());

        Assert.Contains("DOOZER_ENCRYPTION_KEY_FILE", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("HistoryBytes=32MiB", 32 << 20)]
    [InlineData("HISTORY_BYTES=\"1.5 mb\"", 1_500_000)]
    [InlineData("HistoryBytes=1048576", 1 << 20)]
    public async Task HistoryBytes_IsASize_SizesTheStoresHistory(string setting, long bytes)
    {
        await using var services = CreateBuilder($"Doozer:{setting}").Services.BuildServiceProvider();

        Assert.Equal(bytes, services.GetRequiredService<IOptions<DoozerOptions>>().Value.HistoryBytes);
    }

    [Theory]
    [InlineData("32M")]
    [InlineData("-1")]
    public void HistoryBytes_IsNoSize_FailsWithAnExample(string value)
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => CreateBuilder($"Doozer:HistoryBytes={value}"));

        Assert.Matches("Orleans:Doozer:HistoryBytes is invalid.* 32MiB", error.Message);
    }

    private HostApplicationBuilder CreateBuilder(params string[] more)
    {
        string[] settings =
        [
            $"Doozer:DataDirectory={_root}", $"Doozer:Address=127.0.0.1:{HostedSilo.TakePorts(1)[0]}",
            "Doozer:CompressState=true", "Doozer:ENCRYPT_STATE=true", "Doozer:Temporary=true",
            "GrainStorage:photos:ProviderType=Doozer", "GrainStorage:photos:Compress=false",
            "GrainStorage:prices:ProviderType=Doozer", "GrainStorage:prices:Encrypt=false",
            .. more,
        ];
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([.. settings.Select(setting => $"Orleans:{setting}")]);
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
        return builder;
    }
}
