using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Streaming;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests the rules that the sections of all providers share, and the silo's defaults for them.</summary>
public sealed class SectionTests
{
    private const string Name = "Default";

    public static TheoryData<string, bool> Sections { get; } = new()
    {
        { "Clustering", false }, { "Clustering", true }, { "Reminders", false }, { "GrainStorage:Default", false },
        { "Streaming:events", false }, { "Streaming:events", true },
    };

    [Theory]
    [MemberData(nameof(Sections))]
    public void Section_UnknownKey_FailsOnlyIfItHasAValue(string section, bool isClient)
    {
        Register(section, isClient, "EncryptState=", "Tables:0=");

        Assert.Contains("EncryptState", FailToRegister(section, isClient, "EncryptState=hunter2"));
        Assert.Contains("Tables", FailToRegister(section, isClient, "Tables:0=hunter2"));
    }

    [Theory]
    [MemberData(nameof(Sections))]
    public void Section_UriInPlaceOfItsName_FailsWithoutQuotingIt(string section, bool isClient) =>
        Assert.Contains("ServiceKey", FailToRegister(section, isClient, "ServiceKey=doozer:?ca=a&sk=hunter2"));

    [Theory]
    [InlineData("GrainStorage:Default", "Encrypt=")]
    [InlineData("GrainStorage:Default", "Encrypt=hunter2")]
    [InlineData("GrainStorage:Default", "Encrypt:Enabled=true")]
    [InlineData("Streaming:events", "Encrypt=")]
    [InlineData("Streaming:events", "Encrypt=hunter2")]
    [InlineData("Streaming:events", "Encrypt:Enabled=true")]
    public void Section_EncryptIsNoFlag_Fails(string section, string setting) =>
        Assert.Contains("Encrypt", FailToRegister(section, isClient: false, setting));

    [Theory]
    [InlineData("separate")]
    [InlineData("own client")]
    [InlineData("sections")]
    public void SiloDefaults_HoweverTheProvidersAreAdded_ApplyToStatesAndEvents(string route)
    {
        using var host = Build(route, "Doozer:ENCRYPT_STATE='true'", "Doozer:CompressState=true", "Doozer:Peers=app1");

        var storage = host.Services.GetOptionsByName<DoozerGrainStorageOptions>(Name);

        Assert.True(storage is { Encrypt: true, Compress: true });
        Assert.True(StreamKeys.Of(host.Services, "events").Encrypts);
    }

    [Theory]
    [InlineData("separate", "Doozer:EncryptState=", "EncryptState")]
    [InlineData("separate", "Doozer:EncrptState=true", "EncrptState")]
    [InlineData("separate", "Doozer:EncryptState:Enabled=true", "EncryptState")]
    [InlineData("separate", "Doozer:EncryptState=true Doozer:Encrypt_State=false", "EncryptState")]
    [InlineData("separate", "Doozer:EncryptState=true", "DOOZER_ENCRYPTION_KEY")]
    [InlineData("streams only", "Doozer:EncrptState=true", "EncrptState")]
    public void SiloDefaults_CannotTakeEffect_FailTheStart(string route, string settings, string named)
    {
        using var host = Build(route, settings.Split(' '));

        var error = Assert.Throws<OrleansConfigurationException>(
            () => host.Services.GetServices<IConfigurationValidator>().ToList().ForEach(each => each.ValidateConfiguration()));

        Assert.Contains(named, error.Message);
    }

    [Theory]
    [InlineData("streams only", "Doozer:EncryptState=true", true)]
    [InlineData("streams only", "Doozer:CompressState=true", false)]
    [InlineData("sections", "Doozer:EncryptState=true GrainStorage:Default:Encrypt=false", true)]
    [InlineData("sections", "Doozer:EncryptState=false GrainStorage:Default:Encrypt=true", true)]
    [InlineData("sections", "Doozer:EncryptState=true Streaming:events:Encrypt=false", false)]
    public void Events_OwnSettingThenAnyOther_DecideTheirEncryption(string route, string settings, bool encrypts)
    {
        using var host = Build(route, settings.Split(' '));

        Assert.Equal(encrypts, StreamKeys.Of(host.Services, "events").Encrypts);
    }

    [Fact]
    public void SiloDefaults_OptionsWereConfiguredEarlier_YieldToThem()
    {
        var builder = CreateBuilder(["Doozer:EncryptState=true", "Doozer:CompressState=true"]);
        builder.Services.Configure<DoozerGrainStorageOptions>(Name, storage => storage.Encrypt = false);
        builder.UseOrleans(silo => silo.UseLocalhostClustering().AddDoozerGrainStorageAsDefault(UnreachableCluster.Uri));
        using var host = builder.Build();

        Assert.True(host.Services.GetOptionsByName<DoozerGrainStorageOptions>(Name) is { Encrypt: false, Compress: true });
    }

    private static string FailToRegister(string section, bool isClient, string setting)
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => Register(section, isClient, setting));
        Assert.StartsWith($"Orleans:{section}: ", error.Message);
        Assert.DoesNotContain("hunter2", error.Message);
        return error.Message;
    }

    private static void Register(string section, bool isClient, params string[] settings)
    {
        var builder = CreateBuilder([.. AsAspireWrites(section), .. settings.Select(setting => $"{section}:{setting}")]);
        if (isClient)
        {
            builder.UseOrleansClient();
        }
        else
        {
            builder.UseOrleans();
        }
    }

    private static string[] AsAspireWrites(string section) => [$"{section}:ProviderType=Doozer", $"{section}:ServiceKey=doozer"];

    private static IHost Build(string route, params string[] settings)
    {
        if (route == "sections")
        {
            settings = [.. AsAspireWrites($"GrainStorage:{Name}"), .. AsAspireWrites("Streaming:events"), .. settings];
        }

        var uri = UnreachableCluster.Uri;
        return CreateBuilder(settings).UseOrleans(silo =>
        {
            silo.UseLocalhostClustering().AddMemoryGrainStorage("PubSubStore").Services.AddDoozerClient(uri);
            _ = route switch
            {
                "separate" => silo.AddDoozerGrainStorageAsDefault(uri).AddDoozerStreams("events", uri),
                "own client" => silo.AddDoozerStreams("events").AddDoozerGrainStorageAsDefault(),
                "streams only" => silo.AddDoozerStreams("events", uri),
                _ => silo,
            };
        }).Build();
    }

    private static HostApplicationBuilder CreateBuilder(string[] settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine(
            [$"ConnectionStrings:doozer={UnreachableCluster.Uri}", .. settings.Select(setting => $"Orleans:{setting}")]);
        return builder;
    }
}
