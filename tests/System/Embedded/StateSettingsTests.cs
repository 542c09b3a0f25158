using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests the settings that compress and encrypt the grain state of an embedded silo.</summary>
public sealed class StateSettingsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-state-settings-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("Default", true, true)]
    [InlineData("PubSubStore", true, true)]
    [InlineData("photos", false, true)]
    [InlineData("prices", true, false)]
    public async Task Settings_OfTheSilo_ApplyUnlessAStorageHasItsOwn(string storage, bool compress, bool encrypt)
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

    private HostApplicationBuilder CreateBuilder()
    {
        string[] settings =
        [
            $"Doozer:DataDirectory={_root}", $"Doozer:Address=127.0.0.1:{HostedSilo.TakePorts(1)[0]}",
            "Doozer:CompressState=true", "Doozer:ENCRYPT_STATE=true",
            "GrainStorage:photos:ProviderType=Doozer", "GrainStorage:photos:Compress=false",
            "GrainStorage:prices:ProviderType=Doozer", "GrainStorage:prices:Encrypt=false",
        ];
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([.. settings.Select(setting => $"Orleans:{setting}")]);
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
        return builder;
    }
}
