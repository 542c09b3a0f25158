using System.Text.RegularExpressions;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>
/// Tests how doozerd reads environment variables and appsettings.json. An unrecognized name or value must not lead to a second
/// cluster.
/// </summary>
public sealed partial class SettingsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-settings-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("DOOZER_ATACH", "db1,db2", "DOOZER_ATACH is not known", "mean DOOZER_ATTACH?")]
    [InlineData("DOOZERD_ATTACH", "db1,db2", "DOOZERD_ATTACH is not known", "mean DOOZER_ATTACH?")]
    [InlineData("DOZER_ATTACH", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("DOOZER-ATTACH", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("DOOZERATTACH", "db1,db2", "DOOZERATTACH is not known", "mean DOOZER_ATTACH?")]
    [InlineData("Doozer:Attach", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("Doozer:Attach:0", "db1", "did you mean DOOZER_ATTACH?")]
    [InlineData("ORLEANS_DOOZER_ATTACH", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("OrleansDoozerAttach", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("DOOZERD_ATACH", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("DOZERD_ATTACH", "db1,db2", "did you mean DOOZER_ATTACH?")]
    [InlineData("DOOZERD_DATA_DIR", "/data", "did you mean DOOZER_DATA?")]
    [InlineData("MY_DOOZER_RWSECRET", "s", "did you mean DOOZER_RWSECRET?")]
    [InlineData("DOOZER_DATA_DIR", "/data", "did you mean DOOZER_DATA?")]
    [InlineData("DOOZER_SERCET_FILE", "s", "did you mean DOOZER_SECRET_FILE?")]
    [InlineData("DOOZER_PORT", "8046", "DOOZER_PORT is not known", "'doozerd -h'")]
    [InlineData("DOOZER_ATTACH", "", "-a, DOOZER_ATTACH", "set but empty")]
    [InlineData("DOOZER_ATTACH", " , ", "-a, DOOZER_ATTACH", "set but empty")]
    [InlineData("DOOZER_BOOT_URI", "", "-b, DOOZER_BOOT_URI", "set but empty")]
    [InlineData("DOOZER_MEMORY", "yes", "DOOZER_MEMORY is invalid; write true or false")]
    [InlineData("DOOZER_INSECURE", "treu", "DOOZER_INSECURE is invalid; write true or false")]
    [InlineData("DOOZER_WEB_REMOTE", "1", "DOOZER_WEB_REMOTE is invalid; write true or false")]
    [InlineData("DOOZER_LISTEN__0", "127.0.0.1:9000", "write a single value")]
    public void Variable_NotUnderstood_Warns(string name, string value, params string[] facts)
    {
        var warning = Assert.Single(Read(TestSettings.Of((name, value))).Warnings);

        Assert.All(facts, fact => Assert.Contains(fact, warning, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("DOOZER_SECRT", true)]
    [InlineData("DOOZER_SERCET_FILE", true)]
    [InlineData("DOOZER_SECRET_PATH", true)]
    [InlineData("DOOZER_SECRET__FILE", true)]
    [InlineData("DOOZER_PASSWORD", true)]
    [InlineData("DOOZER-SECRET", true)]
    [InlineData("DOOZERD_RWSECRET", true)]
    [InlineData("Orleans_Doozer_Secret", true)]
    [InlineData("DOOZER_TLS_CRT", true)]
    [InlineData("DOOZER_ATACH", true)]
    [InlineData("DOOZER_PEERS", true)]
    [InlineData("DOOZER_DATA_DIR", true)]
    [InlineData("DOOZER_HISTROY", false)]
    [InlineData("DOOZER_PATH", false)]
    [InlineData("DOZER_ATTACH", false)]
    [InlineData("MY_DOOZER_RWSECRET", false)]
    public void Variable_Misspelled_FailsEveryStartOnlyIfVitalAndWithTheOwnPrefix(string name, bool isFatal)
    {
        var settings = Read(TestSettings.Of((name, "x")));

        var error = Record.Exception(settings.RequireSafe);

        Assert.Single(settings.Warnings);
        Assert.Equal(isFatal, error is SettingsException);
    }

    [Theory]
    [InlineData("appsettings.json", """{ "Doozer": { "SecretFil": "x" } }""", true)]
    [InlineData("appsettings.json", """{ "Doozer": { "Secret": "x" } }""", true)]
    [InlineData("appsettings.json", """{ "Doozer": { "Data": ["x"] } }""", true)]
    [InlineData("appsettings.json", """{ "Doozerd": { "SecretFile": "x" } }""", true)]
    [InlineData("appsettings.Production.json", """{ "Doozer": { "SecretFile": "x" } }""", true)]
    [InlineData("appsettings.Production.json", """{ "Doozer": { "Atach": "x" } }""", true)]
    [InlineData("appsettings.Production.json", """{ "Doozer": { "Zone": "x" } }""", false)]
    [InlineData("appsettings.json", """{ "Doozer": { "Password": null } }""", false)]
    [InlineData("appsettings.json", """{ "Doozer": { "Zoen": "x" } }""", false)]
    public void Key_NotRead_FailsEveryStartOnlyIfVital(string file, string content, bool isFatal)
    {
        File.WriteAllText(Path.Combine(_root, file), content);

        Assert.Equal(isFatal, Record.Exception(Read(TestSettings.In(_root)).RequireSafe) is SettingsException);
    }

    [Theory]
    [InlineData("doozer_attach")]
    [InlineData("DOOZER_ATTACH__0")]
    public void List_GivenTwice_FailsEveryStart(string name) =>
        Assert.Throws<SettingsException>(Read(TestSettings.Of(("DOOZER_ATTACH", "db1,db2"), (name, "db3"))).RequireSafe);

    [Fact]
    public void Option_EmptyListOrNameOfAnotherCluster_Warns()
    {
        Assert.Contains("is set but empty", Assert.Single(Read(TestSettings.Of(), "-a", "").Warnings), StringComparison.Ordinal);
        Assert.Contains("cn=east does not name", Assert.Single(Read(TestSettings.Of(), "-b", "doozer:?ca=db1&cn=east").Warnings), StringComparison.Ordinal);
        Assert.Empty(Read(TestSettings.Of(("DOOZER_ATTACH", "")), "-b", "doozer:?ca=db1&cn=east", "-c", "east").Warnings);
    }

    /// <summary>The missing setting may be the misspelled one, and a misspelled "false" is not a host name.</summary>
    [Fact]
    public void Refusal_WithAWarning_ReportsBoth()
    {
        Assert.EndsWith("DOOZER_INSECURE is invalid; write true or false", Refuse("-l", "10.0.0.1"), StringComparison.Ordinal);
        Assert.Matches("^-w: .*host:port.* false .*'flase'", Refuse("-w", "flase"));

        static string Refuse(params string[] arguments) =>
            Assert.Throws<SettingsException>(() => Read(TestSettings.Of(("DOOZER_INSECURE", "treu")), arguments)).Message;
    }

    /// <summary>
    /// Kubernetes sets variables for services named "doozer" and "doozer-web", and the CLI has its own variables.
    /// </summary>
    [Theory]
    [InlineData("DOOZER_PORT", "tcp://10.96.0.12:8046")]
    [InlineData("DOOZER_PORT_8046_TCP", "tcp://10.96.0.12:8046")]
    [InlineData("DOOZER_PORT_8046_TCP_ADDR", "10.96.0.12")]
    [InlineData("DOOZER_SERVICE_HOST", "10.96.0.12")]
    [InlineData("DOOZER_SERVICE_PORT_CLIENTS", "8046")]
    [InlineData("DOOZER_WEB_SERVICE_PORT", "8000")]
    [InlineData("DOOZER_WEB_PORT", "tcp://10.96.0.13:8000")]
    [InlineData("SHOP_DOOZER_SERVICE_HOST", "10.96.0.12")]
    [InlineData("SHOP_DOOZER_PORT_8046_TCP", "tcp://10.96.0.12:8046")]
    [InlineData("SHOP_DOOZER_SILO_PORT", "tcp://10.96.0.12:18046")]
    [InlineData("DOOZERD_WEB_PORT", "tcp://10.96.0.13:8000")]
    [InlineData("SHOP_DOOZER_WEB_URL", "http://db1:8000")]
    [InlineData("SHOP_DOOZER_URI", "doozer:?ca=db1")]
    [InlineData("DOOZERD_HOME", "/opt/doozerd")]
    [InlineData("DOCKER_DATA", "/var/lib/docker")]
    [InlineData("DOOZER_URI", "doozer:?ca=db1")]
    [InlineData("DOOZER_TEST_LAST", "/old/doozerd")]
    [InlineData("DOOZER_Logging__LogLevel__Orleans", "Debug")]
    public void Variable_OfAnotherProgram_DoesNotWarn(string name, string value)
    {
        var settings = Read(TestSettings.Of((name, value)));

        Assert.Empty(settings.Warnings);
        Assert.Empty(settings.Notices);
    }

    [Theory]
    [InlineData("DOOZER_ATTACH", "\"db1,db2:9000\"")]
    [InlineData("DOOZER_ATTACH", " db1; db2:9000 ;")]
    [InlineData("DOOZER_ATTACH", "db1\ndb2:9000\n")]
    [InlineData("doozer_attach", "db1 db2:9000,")]
    public void List_InAnyNotation_IsRead(string name, string value)
    {
        var settings = Read(TestSettings.Of((name, value)));

        Assert.Equal(["db1:23046", "db2:24000"], settings.Attach.Select(address => address.ToString()));
        Assert.Empty(settings.Warnings);
    }

    [Fact]
    public void List_OfThisNodeAlone_IsRefusedUnderEachOfItsNames() =>
        Assert.Contains("this node's own address", Assert.Throws<SettingsException>(
            () => Read(TestSettings.Of(("DOOZER_ATTACH", "localhost,127.0.0.1:8046")))).Message, StringComparison.Ordinal);

    [Fact]
    public void File_ListsAndSpellings_AreUnderstood()
    {
        Write("""{ "Doozer": { "Attach": ["db1", "db2:9000"], "secret-file": "/none", "silo_port": 18000, "WebHost": "one, two", "Zone": null } }""");

        var outside = TestSettings.In(_root);

        Assert.Equal(["db1", "db2:9000"], outside[Setting.Peers]!.Texts);
        Assert.Equal(["/none"], outside[Setting.SecretFile]!.Texts);
        Assert.Equal(["18000"], outside[Setting.SiloPort]!.Texts);
        Assert.Null(outside[Setting.Zone]);
        Assert.Empty(outside.Warnings);
    }

    [Theory]
    [InlineData("\"Atach\": \"db1\"", "Doozer:Atach in appsettings.json", "not known", "mean Doozer:Attach in appsettings.json")]
    [InlineData("\"Attach\": { \"First\": \"db1\" }", "Doozer:Attach in appsettings.json", "list or a section")]
    [InlineData("\"Listen\": [\"db1\", \"db2\"]", "Doozer:Listen in appsettings.json", "list or a section")]
    [InlineData("\"Insecure\": \"on\"", "Doozer:Insecure in appsettings.json", "invalid", "true or false")]
    [InlineData("\"Secret\": \"x\"", "readable by others", "set DOOZER_SECRET")]
    [InlineData("\"SecretFile\": \"/a\", \"secret_file\": \"/b\"",
        "Doozer:SecretFile in appsettings.json", "Doozer:secret_file in appsettings.json", "different values")]
    public void File_NameOrValueNotUnderstood_WarnsWithItsName(string content, params string[] facts)
    {
        Write($"{{ \"Doozer\": {{ {content} }} }}");

        var warning = Assert.Single(TestSettings.In(_root).Warnings);

        Assert.All(facts, fact => Assert.Contains(fact, warning, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("appsettings.json", "{ \"Doozerd\": { \"Attach\": \"db1\" } }",
        "\"Doozerd\" in appsettings.json", "not read", "mean \"Doozer\"")]
    [InlineData("appsettings.json", "{ \"Attach\": \"db1\" }", "move it into the top-level section \"Doozer\"")]
    [InlineData("appsettings.json", "{ \"Doozer\": { \"Attach\": null } }", "is set but empty")]
    [InlineData("appsettings.Production.json", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "appsettings.Production.json is not read")]
    [InlineData("appsetting.json", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "appsetting.json is not read")]
    [InlineData("appsettings.json.txt", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "appsettings.json.txt is not read")]
    [InlineData("appsettings.txt", "{ \"Doozer\": { \"Attach\" \"db1\" } }", "appsettings.txt is not read")]
    [InlineData("appsettings.jsn", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "appsettings.jsn is not read")]
    [InlineData("appsetings.josn", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "appsetings.josn is not read")]
    [InlineData("appsettingsjson", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "appsettingsjson is not read")]
    [InlineData("doozerd.json", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "doozerd.json is not read")]
    [InlineData("doozer.json", "{ \"Doozer\": { \"Attach\": \"db1\" } }", "doozer.json is not read")]
    [InlineData("appsettings.json", "{ \"Logging\": { \"Doozer\": { \"Attach\": [\"db1\"] } } }", "Logging:Doozer:Attach in appsettings.json is not read")]
    public void File_SettingsInAnUnreadSection_Warn(string file, string content, params string[] facts)
    {
        File.WriteAllText(Path.Combine(_root, file), content);

        var warning = Assert.Single(Read(TestSettings.In(_root)).Warnings);

        Assert.All(facts, fact => Assert.Contains(fact, warning, StringComparison.Ordinal));
    }

    [Fact]
    public void File_WithACapitalLetter_WarnsOnlyIfTheFileSystemIsCaseSensitive()
    {
        File.WriteAllText(Path.Combine(_root, "Appsettings.json"), """{ "Doozer": { "Attach": "db1" } }""");

        var warnings = Read(TestSettings.In(_root)).Warnings;

        if (File.Exists(Path.Combine(_root, "appsettings.json")))
        {
            Assert.Empty(warnings);
            return;
        }

        Assert.Matches(@"Appsettings\.json .*not read.* move .*""Doozer"".* appsettings\.json", Assert.Single(warnings));
    }

    [Theory]
    [InlineData("config.json", """{ "Doozer": { "Uri": "doozer:?ca=db1" } }""")]
    [InlineData("config.json", """{ "Doozer": { "Attach": "db1" } }""")]
    [InlineData("settings.json", """{ "Doozer": { "Cluster": "shop" } }""")]
    [InlineData("Settings.local.jsonc", """{ "Doozer": { "Uri" "doozer:?ca=db1" } }""")]
    [InlineData("appsettings.Development.json", """{ "Doozer": { "Uri": "doozer:?ca=db1" } }""")]
    public void File_OfAnApplicationWithADoozerSection_LetsANewNodeStart(string file, string content)
    {
        File.WriteAllText(Path.Combine(_root, file), content);

        var settings = Read(TestSettings.In(_root), "-d", Path.Combine(_root, "data"));

        NodeRun.CheckDirectory(settings.Plan);
        Assert.Empty(settings.Warnings);
    }

    [Fact]
    public void Logging_InvalidLevel_IsReportedAndIgnored()
    {
        Write("""{ "Logging": { "LogLevel": { "Orleans.Doozer": "Warn", "Doozer": "debug" } } }""");

        var configuration = SiloConfiguration.AddLogging(new Microsoft.Extensions.Configuration.ConfigurationManager(), _root);

        Assert.Matches(
            @"^Logging:LogLevel:Orleans\.Doozer: 'Warn' .*not a log level.* Trace, ",
            Assert.Single(TestSettings.In(_root).Notices));
        Assert.Equal((null, "debug"), (configuration["Logging:LogLevel:Orleans.Doozer"], configuration["Logging:LogLevel:Doozer"]));
    }

    [Fact]
    public void File_OfAnotherProgram_IsIgnored()
    {
        Write("""{ "Logging": {}, "ConnectionStrings": { "Data": "x" }, "Data": "x", "Timeout": 5, "Doors": { "Width": 1 } }""");
        File.WriteAllText(Path.Combine(_root, "appsettings.txt"), "Ask the doozer team before you change these.");
        foreach (var copy in (string[])["appsettings.json.bak", "appsettings.json~", "appsettings.json1", "appsettings.old"])
        {
            File.WriteAllText(Path.Combine(_root, copy), """{ "Doozer": { "Attach": "db1" } }""");
        }

        Assert.Empty(Read(TestSettings.In(_root, ("DOTNET_DATA", "x"), ("DOOR_WIDTH", "1"))).Warnings);
    }

    [Fact]
    public void File_EmptyList_Warns()
    {
        Write("""{ "Doozer": { "Attach": [] } }""");

        Assert.Contains("is set but empty", Assert.Single(Read(TestSettings.In(_root)).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void File_WithAMistake_IsRefusedWithItsLine()
    {
        Write("{\n  \"Doozer\": { \"Listen\": \"db1\" \"Data\": \"x\" }\n}");

        Assert.Contains("appsettings.json, line 2: ", Assert.Throws<SettingsException>(() => TestSettings.In(_root)).Message, StringComparison.Ordinal);
    }

    /// <summary>A settings file in the program's directory or the data directory would have no effect.</summary>
    [Fact]
    public void File_InAnotherDirectory_Warns()
    {
        Write("""{ "Doozer": { "Attach": "db1,db2" } }""");

        Assert.Contains($"{Path.Combine(_root, "appsettings.json")} is not read", Assert.Single(Read(TestSettings.Of(), "-d", _root).Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Variable_OverriddenByAnOption_IsIgnoredAndReported()
    {
        var settings = Read(TestSettings.Of(("DOOZER_ATTACH", "db1,db2"), ("DOOZER_CLUSTER", "east")), "-a", "db3,db4", "-c", "east");

        Assert.Equal(["db3:23046", "db4:23046"], settings.Attach.Select(address => address.ToString()));
        Assert.Matches("^DOOZER_ATTACH .*not used.* -a ", Assert.Single(settings.Notices));
    }

    [Fact]
    public void Secret_InQuotes_KeepsThemAndWarns()
    {
        var outside = TestSettings.Of(("DOOZER_SECRET", "\"0123456789abcdefghijklmnopqrstuv\""));

        Assert.StartsWith("\"", outside[Setting.Secret]!.Texts[0], StringComparison.Ordinal);
        Assert.Matches("quotes .*DOOZER_SECRET .*part of", Assert.Single(outside.Notices));
    }

    [Theory]
    [InlineData("my shop")]
    [InlineData("a/b")]
    [InlineData("")]
    public void ClusterName_Invalid_IsRefusedBeforeAnythingIsWritten(string name)
    {
        Assert.Contains($"the cluster name '{name}'", Refuse(TestSettings.Of(), "-c", name), StringComparison.Ordinal);
        Assert.Contains($"the cluster name '{name}'", Refuse(TestSettings.Of(("DOOZER_CLUSTER", name)), "-b", "doozer:?ca=db1"), StringComparison.Ordinal);
        Assert.Equal("shop", Read(TestSettings.Of(("DOOZER_CLUSTER", "\"shop\""))).ClusterName);

        static string Refuse(ExternalSettings outside, params string[] arguments) => Assert.Throws<SettingsException>(() => Read(outside, arguments)).Message;
    }

    [Fact]
    public async Task Node_WithConfigurationWarnings_StartsOnlyIfAlreadyAMember()
    {
        var settings = Read(TestSettings.Of(("DOZER_ATTACH", "db1,db2")), "-d", Path.Combine(_root, "data"));

        var refusal = Assert.Throws<OrleansConfigurationException>(() => NodeRun.CheckDirectory(settings.Plan)).Message;
        Assert.Matches("no cluster yet.* DOZER_ATTACH is not known", refusal);
        Assert.False(Directory.Exists(settings.DataDirectory));
        Assert.Throws<OrleansConfigurationException>(() => NodeRun.CheckDirectory((settings with { DataDirectory = null }).Plan));

        var options = new DoozerOptions { DataDirectory = settings.DataDirectory };
        using (var identity = NodeIdentity.Open(options))
        {
            // The node had started cluster discovery when it was stopped.
        }

        Assert.Throws<OrleansConfigurationException>(() => NodeRun.CheckDirectory(settings.Plan));
        using (var identity = NodeIdentity.Open(options))
        {
            using var metrics = new Orleans.Doozer.Runtime.Diagnostics.DoozerMetrics();
            await using var journal = new NodeJournal(identity, new(() => { }), metrics, Microsoft.Extensions.Logging.Abstractions.NullLoggerFactory.Instance);
            await journal.BootstrapAsync(join: false, default);
        }

        NodeRun.CheckDirectory(settings.Plan);
    }

    [Fact]
    public void Help_VariablesItNames_AreThoseThatAreRead()
    {
        var command = SiloCommandLine.Create();
        var named = Variable().Matches(string.Join(' ', command.Options.Select(option => option.Description).Append(command.Description))).Select(match => match.Value);

        Assert.Equal(Setting.OfDoozerd.Select(setting => setting.Variable).Order(), named.Distinct().Order());
    }

    /// <summary>The CLI's variables are also set where doozerd runs, such as in docker-compose.yml.</summary>
    [Fact]
    public void Variables_OfTheCli_DoNotWarn()
    {
        var sources = Directory.EnumerateFiles(Path.Combine(Programs.Root, "client/Doozer.Cli"), "*.cs", SearchOption.AllDirectories).Where(file => !file.Contains("/obj/", StringComparison.Ordinal));
        var named = sources.SelectMany(file => Variable().Matches(File.ReadAllText(file))).Select(match => (match.Value, "x")).Distinct().ToArray();

        Assert.Contains(("DOOZER_LOCK_FILE", "x"), named);
        Assert.Empty(TestSettings.Of(named).Warnings);
    }

    private static SiloSettings Read(ExternalSettings outside, params string[] arguments) => SiloCommandLine.Read(SiloCommandLine.Create().Parse(arguments), outside);

    private void Write(string text) => File.WriteAllText(Path.Combine(_root, "appsettings.json"), text);

    [GeneratedRegex("DOOZER_[A-Z_]*[A-Z]")]
    private static partial Regex Variable();
}
