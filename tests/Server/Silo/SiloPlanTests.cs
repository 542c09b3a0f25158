using System.Net;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests how <c>UseEmbeddedDoozer</c> interprets its settings, on a machine named app1.</summary>
public sealed class SiloPlanTests
{
    private const string Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642";
    private static readonly Machine App1 = new("app1", new(), host => host switch
    {
        "app1" => [IPAddress.Parse("127.0.1.1"), IPAddress.Parse("fd00::1"), IPAddress.Parse("10.0.0.1")],
        "app1.example" => [IPAddress.Parse("10.0.0.1")],
        "laptop" => [IPAddress.Parse("127.0.1.1")],
        "nat" => [IPAddress.Parse("fd00::1"), IPAddress.Parse("10.9.9.9")],
        "moved" => [IPAddress.Parse("10.9.9.9"), IPAddress.Parse("10.0.0.1")],
        _ => [],
    })
    {
        WorkingDirectory = Path.GetFullPath("/work"),
        ContentRoot = Path.GetFullPath("/app"),
        IsLocal = address => $"{address}" != "10.9.9.9",
        HasDirectory = _ => false,
        HasJournal = _ => false,
        DescribeUnmounted = _ => [],
    };

    [Theory]
    [InlineData("", "127.0.0.1:8046", "127.0.0.1", "127.0.0.1", "doozer-data")]
    [InlineData("Address=LocalHost:9000 DataDirectory=d", "localhost:9000", "127.0.0.1", "127.0.0.1", "d")]
    [InlineData("Address=laptop", "laptop:8046", "127.0.1.1", "127.0.1.1", "doozer-data")]
    [InlineData("Peers=127.0.0.1:8047", "127.0.0.1:8046", "127.0.0.1", "127.0.0.1", null)]
    [InlineData("Peers=app1,app2 DataDirectory=d Secret=s", "app1:8046", "10.0.0.1", "0.0.0.0", "d")]
    [InlineData("Peers:0=app2 Peers:1=app3 Secret=s", "app1:8046", "10.0.0.1", "0.0.0.0", null)]
    [InlineData("Peers=app1 Address=10.0.0.1:8047 Secret=s", "10.0.0.1:8047", "10.0.0.1", "10.0.0.1", null)]
    [InlineData("Peers=[fd00::1]:8046 Address=fd00::9 Secret=s", "[fd00::9]:8046", "fd00::9", "fd00::9", null)]
    [InlineData("Peers=app2 Address=moved Secret=s", "moved:8046", "10.0.0.1", "0.0.0.0", null)]
    [InlineData("Peers=app2 Address=nat Secret=s", "nat:8046", "10.9.9.9", "0.0.0.0", null)]
    [InlineData("DATA_DIRECTORY=d", "127.0.0.1:8046", "127.0.0.1", "127.0.0.1", "d")]
    public void Settings_Valid_ChooseTheAddressesAndTheRole(
        string settings, string self, string advertised, string listen, string? directory)
    {
        var plan = Plan(settings, App1);

        Assert.Equal(
            (self, advertised, listen, directory == "d" ? Path.GetFullPath("/app/d") : directory),
            ($"{plan.Self}", $"{plan.Advertised}", $"{plan.Listen}", plan.DataDirectory));
    }

    [Theory]
    [InlineData("Peer=app1", "Doozer:Peer is not known")]
    [InlineData("CompressState=yes", "Doozer:CompressState is invalid")]
    [InlineData("EncryptState=''", "Doozer:EncryptState is invalid")]
    [InlineData("Peers=", "Doozer:Peers is empty")]
    [InlineData("Peers=app1,,app3", "Doozer:Peers has the invalid address ''")]
    [InlineData("Peers=,,", "Doozer:Peers is empty")]
    [InlineData("Peers=doozer:?ca=app1", "Doozer:Peers has the invalid address")]
    [InlineData("DataDirectory=a Data_Directory=b", "are the same setting with different values")]
    [InlineData("Address=0.0.0.0", "Doozer:Address has the invalid address")]
    [InlineData("Address=app1:45536", "The highest port is 45535")]
    [InlineData("Address=unknown", "Doozer:Address 'unknown' cannot be resolved")]
    [InlineData("Address=10.0.0.1", "Doozer:Secret is not set")]
    [InlineData("Address=10.0.0.1 Secret=s", "Doozer:Peers is not set")]
    [InlineData("Peers=app2", "Doozer:Secret is not set")]
    [InlineData("Peers=app2 Address=laptop Secret=s", "only one of them is on loopback")]
    [InlineData("Peers=localhost", "Doozer:DataDirectory is not set")]
    [InlineData("Peers=app2,app1.example Secret=s", "this silo is the peer app1.example:8046")]
    public void Settings_InvalidOrUnsafe_FailWithTheReason(string settings, string reason)
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => Plan(settings, App1));

        // Assert.Contains would truncate the cause, by which the run under Wine recognizes its missing cryptography.
        Assert.True(error.Message.Contains(reason, StringComparison.Ordinal), error.Message);
    }

    [Theory]
    [InlineData("data", null, "/app/data")]
    [InlineData("data", "/app/data", "/app/data")]
    [InlineData("'data'", "/work/data", "/app/data")]
    [InlineData("data", "/work/data", "/work/data")]
    [InlineData("'/volume'", "/volume", "/volume")]
    [InlineData("'/volume'", "/work/'/volume'", "/work/'/volume'")]
    public void DataDirectory_RelativeOrQuoted_StaysWhereAnEarlierVersionPutIt(string written, string? existing, string expected)
    {
        var machine = App1 with { HasDirectory = path => existing is not null && path == Path.GetFullPath(existing) };

        var plan = Plan($"DataDirectory={written}", machine);

        Assert.Equal(Path.GetFullPath(expected), plan.DataDirectory);
        Assert.Equal(expected.StartsWith("/work", StringComparison.Ordinal), plan.Warnings.Count == 1);
        Assert.Empty(plan.Doubts);
    }

    [Theory]
    [InlineData("/data", "/data/doozer-data", 1)]
    [InlineData("/data/store/", "/data", 1)]
    [InlineData("/data/1", "/data/2", 0)]
    [InlineData("/data", "/data", 0)]
    public void DataDirectory_IsOneLevelFromTheData_IsDoubtful(string written, string data, int doubts)
    {
        var machine = App1 with { HasJournal = path => path == Path.GetFullPath(data) };

        Assert.Equal(doubts, Plan($"DataDirectory={written}", machine).Doubts.Count);
    }

    [Fact]
    public void DataDirectory_ThatHidesTheIntendedOne_IsDoubtful()
    {
        Assert.Single(Plan("DataDirectory=data", App1 with { HasDirectory = _ => true, HasJournal = _ => true }).Doubts);
        Assert.Single(Plan("DataDirectory=data", App1 with { DescribeUnmounted = _ => ["not mounted"] }).Doubts);
        Assert.Single(Plan("DataDirectory='/data", App1).Doubts);
    }

    [Theory]
    [InlineData("moved", 1)]
    [InlineData("app1", 0)]
    [InlineData("app1,nat", 0)]
    public void Peer_NameResolvesToThisMachineAndAnother_IsDoubtful(string peers, int doubts) =>
        Assert.Equal(doubts, Plan($"DataDirectory=/data Peers={peers} Secret=s", App1).Doubts.Count);

    [Theory]
    [InlineData("Doozer:Peers=a", true)]
    [InlineData("DOOZER_PEERS=a", true)]
    [InlineData("DOOZER_ATTACH=a", true)]
    [InlineData("ORLEANS_DOOZER_PEERS=a", true)]
    [InlineData("ORLEANS_DOOZER_PEERS=a Orleans:Doozer:Peers=b", true)]
    [InlineData("ORLEANS_DOOZER_DATA_DIR=a", true)]
    [InlineData("Orleans.Doozer.Secret=a", true)]
    [InlineData("Orleans:Dozer:Peers:0=a", true)]
    [InlineData("App=a App:Orleans:Doozer:Peers=a", true)]
    [InlineData("Orleans=a Orleans:Dozer:Peers=a", true)]
    [InlineData("Orleans:Peers=a Orleans:Doozer:Peers=b", true)]
    [InlineData("DOOZER_PEERS=a Orleans:Doozer:Peers=b", true)]
    [InlineData("Orleans:Dozer:Peers=a Orleans:Doozer:Peers=b", true)]
    [InlineData("Doozer:DataDirectory=a Orleans:Doozer:DataDirectory=b", true)]
    [InlineData("SHOP_DOOZER_PEERS=a DOOZER_ATTACH=a Orleans:Doozer:Peers=b", false)]
    [InlineData("Logging:Orleans:Doozer:Address=a", true)]
    [InlineData("Orleans:Doozer=a", true)]
    [InlineData("Orleans:Doozer:DataDirectory:0=a", true)]
    [InlineData("Orleans:Doozer:Peers=a,", true)]
    [InlineData("ORLEANS_DOOZER_PEERS=a Orleans:Doozer:Peers=a", false)]
    [InlineData("ORLEANS_DOOZER_HISTORY=1000 Orleans:DoozerHistoryBytes=1", false)]
    [InlineData("DOOZER_DATA=a Orleans:Doozer:DataDirectory=b", false)]
    [InlineData("DOOZER_SECRET=a DOOZER_SECRET_FILE=a DOOZER_URI=a DOCKER_DATA=a ConnectionStrings:doozer=a", false)]
    [InlineData("DOOZER_PEERS_SERVICE_HOST=a ORLEANS_DOOZER_PEERS_PORT=tcp://a:1", false)]
    [InlineData("Logging:LogLevel:Orleans.Doozer.Server=Debug Orleans:ServiceId=a Peers=a", false)]
    public void Keys_ThatAreNotRead_AreDoubtfulOnlyIfMeantForTheSilo(string keys, bool isDoubtful)
    {
        var variables = Configure(keys);

        Assert.Equal(isDoubtful ? 1 : 0, DoubtfulSettings.Find(new(variables, "Orleans:Doozer"), variables).Count());
    }

    [Theory]
    [InlineData("Orleans_Doozer_EncryptState=true", "Orleans__Doozer__EncryptState")]
    [InlineData("Orleans.Doozer.EncrptState=true", "Orleans__Doozer__EncryptState")]
    [InlineData("DOOZER_ENCRYPT_STATE=true", "Orleans__Doozer__EncryptState")]
    [InlineData("Doozer:EncryptState=true Orleans:Doozer:EncryptState=false", "Orleans__Doozer__EncryptState")]
    [InlineData("Orleans:Doozer:EncryptState:Enabled=true", "write a single value")]
    [InlineData("ORLEANS_DOOZER_PEERS=a Orleans:Doozer:Peers=b", "Orleans__Doozer__Peers")]
    [InlineData("Doozer:Peers=a", "Orleans__Doozer__Peers")]
    [InlineData("DOOZER_PEERS=a", "Orleans__Doozer__Peers")]
    [InlineData("DOOZER_ATTACH=a", "Orleans__Doozer__Peers")]
    [InlineData("Orleans-Doozer-DataDir=a", "Orleans__Doozer__DataDirectory")]
    [InlineData("Orleans_Doozer_Secret=a", "DOOZER_SECRET")]
    [InlineData("DOOZER_SECRT=a", "DOOZER_SECRET")]
    [InlineData("DOOZER_PASSWORD=a", "DOOZER_SECRET")]
    [InlineData("Doozer:SecretFile=a", "DOOZER_SECRET_FILE")]
    [InlineData("DOOZER_TLS_CA=a", "DOOZER_TLSCA")]
    [InlineData("DOOZER_RW_SECRET=a", "DOOZER_RWSECRET")]
    [InlineData("DOOZER_ENCRYPTIONKEY=a", "DOOZER_ENCRYPTION_KEY")]
    public void Misspelling_OfAVitalSetting_IsFatalInTheConfigurationAndInTheEnvironment(string keys, string remedy)
    {
        var misspelled = Configure(keys);

        var error = Assert.Throws<OrleansConfigurationException>(
            () => DoubtfulSettings.RequireNoFatal(new(misspelled, "Orleans:Doozer"), App1.Variables));

        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
        Assert.Throws<OrleansConfigurationException>(
            () => DoubtfulSettings.RequireNoFatal(new(Configure(""), "Orleans:Doozer"), misspelled));
    }

    [Theory]
    [InlineData("Orleans_Doozer_CompressState=true", 1)]
    [InlineData("SHOP_DOOZER_PEERS=a", 1)]
    [InlineData("Orleans:Dozer:Peers=a", 1)]
    [InlineData("Doozer:Secret=a Orleans:Doozer:Secret=a", 0)]
    [InlineData("Doozer:SecretFile=a DOOZER_SECRET_FILE=a", 0)]
    [InlineData("DOOZER_PORT=tcp://a:1 DOOZER_SERVICE_HOST=a DOOZER_SERVICE_PORT_PEERS=1 DOOZER_PORT_8046_TCP_ADDR=a", 0)]
    [InlineData("DOOZER_PEERS_PORT=tcp://a:1 DOOZER_DATA_SERVICE_HOST=a DOOZER_SECRETS_SERVICE_PORT=1", 0)]
    [InlineData("DOOZER_LOCK_TOKEN=1 DOOZER_LOCK_FILE=a DOOZER_JOB_DUE=a DOOZER_JOB_COUNT=1 DOOZER_JOB_ATTEMPT=1", 0)]
    [InlineData("DOOZER_URI=a DOOZER_BOOT_URI=a DOOZER_TOKEN=a DOOZER_TOKEN_FILE=a DOOZER_TEMPORARY=true", 0)]
    [InlineData("DOOZER_ENCRYPTION_KEY=a DOOZER_ENCRYPTION_KEY_FILE=a DOOZER_RWSECRET=a DOOZER_TLSCA=a", 0)]
    public void Key_HarmlessOrOfAnotherProgram_PermitsAStart(string keys, int doubts)
    {
        var variables = Configure(keys);

        Assert.Equal(doubts, DoubtfulSettings.RequireNoFatal(new(variables, "Orleans:Doozer"), variables).Count);
    }

    [Theory]
    [InlineData("", false)]
    [InlineData("Address=localhost:9000", false)]
    [InlineData("Temporary=false", false)]
    [InlineData("Temporary=true", true)]
    [InlineData("DataDirectory=d", true)]
    [InlineData("Peers=127.0.0.1:8047", true)]
    public void DeployedSilo_WithoutAChosenStore_IsRefused(string settings, bool starts)
    {
        var error = Record.Exception(() => Plan(settings, App1 with { DeployedEnvironment = "Staging" }));

        Assert.Equal(starts, error is null);
        Assert.Equal(starts, error?.Message.Contains("Orleans__Doozer__DataDirectory", StringComparison.Ordinal) != true);
    }

    [Fact]
    public void DeployedSilo_HasDataInTheDefaultDirectory_IsRefusedWithItsPath()
    {
        var existing = Path.GetFullPath("/work/doozer-data");
        var machine = App1 with { DeployedEnvironment = "Production", HasJournal = path => path == existing };

        var error = Assert.Throws<OrleansConfigurationException>(() => Plan("", machine));

        Assert.Contains(existing, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void DeployedSilo_HostIgnoresTheVariables_IsRefusedWithTheirNames()
    {
        var machine = App1 with { DeployedEnvironment = "Production", Variables = Configure("Orleans:Doozer:Peers=a") };

        var error = Assert.Throws<OrleansConfigurationException>(() => Plan("", machine));

        Assert.Contains("ignores Orleans__Doozer__Peers", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Orleans:Dozer:Peers")]
    [InlineData("Logging:LogLevel:Orleans:Doozer:Address")]
    [InlineData("Tenants:999:Orleans:Doozer:Peers:0")]
    public void StrayKey_AmongManySections_IsFoundWithABoundedNumberOfScans(string key)
    {
        var source = new CountingSource();
        source.Set(key, "a");
        for (var tenant = 0; tenant < 1000; tenant++)
        {
            source.Set($"Tenants:{tenant}:Name", "shop");
        }

        using var configuration = new ConfigurationRoot([source]);

        Assert.Single(DoubtfulSettings.Find(new(configuration, "Orleans:Doozer"), App1.Variables));
        Assert.InRange(source.Scans, 1, 200);
    }

    [Theory]
    [InlineData("DOOZER_SECRET=a", "")]
    [InlineData("doozer_secret=a", "doozer_secret=a")]
    public void Secret_NotInTheVariableThatIsRead_IsFatal(string keys, string variables)
    {
        var error = Record.Exception(
            () => DoubtfulSettings.RequireNoFatal(new(Configure(keys), "Orleans:Doozer"), Configure(variables)));

        Assert.Equal(variables == "" || !OperatingSystem.IsWindows(), error is OrleansConfigurationException);
    }

    [Theory]
    [InlineData("doozer_secret=a", "DOOZER_SECRET_FILE", true)]
    [InlineData("doozer_encryption_key=a", "DOOZER_ENCRYPTION_KEY_FILE", true)]
    [InlineData("doozer_tlskey=a", "DOOZER_TLSKEY", true)]
    [InlineData("doozer_secret=b", "DOOZER_SECRET_FILE", false)]
    [InlineData("doozer_secret=a", "DOOZER_ENCRYPTION_KEY_FILE", false)]
    public void CredentialFile_IsAlsoConfiguration_PermitsAStartOnlyIfItIsInEffect(string key, string variable, bool starts)
    {
        using var scratch = new ScratchDirectory();
        File.WriteAllText(scratch.Below("file"), "a\n");
        var variables = new ConfigurationBuilder().AddInMemoryCollection([new(variable, scratch.Below("file"))]).Build();

        var error = Record.Exception(() => DoubtfulSettings.RequireNoFatal(new(Configure(key), "Orleans:Doozer"), variables));

        Assert.Equal(starts ? null : typeof(OrleansConfigurationException), error?.GetType());
    }

    [Fact]
    public void Keys_OfAnEmbeddedSilo_AreThoseThatOtherSilosAccept() =>
        Assert.Equal(Setting.OfSilo.Select(SiloSection.KeyOf).Order(), Orleans.Doozer.StateEncoding.Keys.Order());

    [Fact]
    public void Credentials_OfTheEnvironment_YieldToTheSettingAndOmitAToken()
    {
        var variable = ClusterSecret.Create();
        var machine = App1 with { Credentials = new() { Secret = variable, Token = "token" } };

        Assert.True(Plan("Peers=app2", machine).Identity!.IsSecret(variable));
        Assert.True(Plan("Peers=app2 Secret=s", machine).Identity!.IsSecret(Secret));
    }

    private static IConfigurationRoot Configure(string keys) =>
        new ConfigurationBuilder().AddCommandLine(keys.Split(' ')).Build();

    private static SiloPlan Plan(string settings, Machine machine)
    {
        var arguments = settings.Replace("Secret=s", $"Secret={Secret}", StringComparison.Ordinal)
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(setting => $"Orleans:Doozer:{setting}");
        var configuration = new ConfigurationBuilder().AddCommandLine([.. arguments]).Build();
        return SiloPlan.Create(new(configuration, "Orleans:Doozer"), machine);
    }

    private sealed class CountingSource : ConfigurationProvider
    {
        public int Scans { get; private set; }

        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            Scans++;
            return base.GetChildKeys(earlierKeys, parentPath);
        }
    }
}
