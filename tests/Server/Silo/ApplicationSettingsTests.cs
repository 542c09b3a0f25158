using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Security;

namespace Doozer.Silo.Tests;

/// <summary>Tests how <c>doozerd restore</c> and <c>recover</c> read the settings of <c>UseEmbeddedDoozer</c>.</summary>
public sealed class ApplicationSettingsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-application-").FullName;
    private readonly List<string> _messages = [];
    private readonly Dictionary<string, string> _variables = new()
    {
        ["Orleans__Doozer__Address"] = "127.0.0.1:8052",
        ["Orleans__Doozer__Peers"] = "127.0.0.1:8051; 127.0.0.1:8052",
    };

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("restore backup")]
    [InlineData("recover")]
    public void Command_OnlyVariables_UsesTheSilosDirectoryRegistersAndName(string command)
    {
        _variables["Orleans__Doozer__DataDirectory"] = $"\"{_root}\"";
        _variables["Orleans__ClusterId"] = "blue";

        var settings = Read(command.Split(' '));

        Assert.Equal((_root, "blue"), (settings.DataDirectory, settings.ClusterName));
        Assert.Equal("127.0.0.1:23052", settings.Embedded!.Address);
        Assert.Equal(["127.0.0.1:23051", "127.0.0.1:23052"], settings.Embedded.Peers);
    }

    [Fact]
    public void Command_SecretIsInTheSection_UsesItWithoutAWarning()
    {
        var secret = ClusterSecret.Create();
        _variables["Orleans__Doozer__Secret"] = secret;

        var settings = Read("restore", "backup", "-d", _root);

        Assert.Equal(secret, settings.ClusterIdentity!.Secret);
        Assert.Empty(settings.Warnings);
        Assert.DoesNotContain(secret, Assert.Single(_messages), StringComparison.Ordinal);
    }

    [Fact]
    public void Command_SeveralSources_AppliesThemInTheApplicationsOrder()
    {
        var file = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(file, """{"Orleans":{"ClusterId":"test"},"Store":{"Address":"127.0.0.1:1","DataDirectory":"own"}}""");
        File.WriteAllText(Path.Combine(_root, "appsettings.Production.json"), """{"Orleans":{"ClusterId":"blue"}}""");
        _variables.Clear();
        _variables["Store__Address"] = "127.0.0.1:2";

        var settings = Read("recover", "--settings", file, "--section", "Store");
        var overridden = Read("recover", "--settings", file, "--section", "Store", "-d", _root, "-c", "green");

        Assert.Equal((Path.Combine(_root, "own"), "blue"), (settings.DataDirectory, settings.ClusterName));
        Assert.Equal("127.0.0.1:15002", settings.Embedded!.Address);
        Assert.Empty(settings.Embedded.Peers);
        Assert.Equal((_root, "green"), (overridden.DataDirectory, overridden.ClusterName));
    }

    [Theory]
    [InlineData("--silo 127.0.0.1:7 --silos 127.0.0.1:7", "127.0.0.1:7")]
    [InlineData("--external-membership", null)]
    [InlineData("-l 127.0.0.1:9000", "127.0.0.1:24000")]
    [InlineData("--all-stopped", "127.0.0.1:23046")]
    public void Command_ReleasedOptions_KeepTheirMeaning(string options, string? register)
    {
        if (options == "--all-stopped")
        {
            _variables["Orleans__Doozer__DataDirectory"] = Path.Combine(_root, "other");
        }

        Assert.Equal(register, Read(["restore", "backup", "-d", _root, .. options.Split(' ')]).Membership.Address);
        Assert.Contains("are not used", Assert.Single(_messages), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("recover", "DataDirectory is not set")]
    [InlineData("recover --settings missing.json", "there is no file")]
    [InlineData("recover --settings missing.json --external-membership", "in one way")]
    public void Command_DescribesNoSingleStorageSilo_IsRefused(string command, string expected)
    {
        _variables["Orleans__Doozer__Address"] = "127.0.0.1:8054";

        var refusal = Assert.Throws<SettingsException>(() => Read(command.Split(' ')));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Restore_ConfirmedForTheSilosOwnDirectory_StillUsesTheVariables()
    {
        _variables["Orleans__Doozer__DataDirectory"] = _root;

        Assert.NotNull(Read("restore", "backup", "-d", _root + Path.DirectorySeparatorChar, "--all-stopped").Embedded);
    }

    [Fact]
    public void Restore_RelativeDirectory_NeverStartsAtTheWorkingDirectory()
    {
        var file = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(file, "{}");
        _variables["Orleans__Doozer__DataDirectory"] = ".";

        var refusal = Assert.Throws<SettingsException>(() => Read("restore", "backup"));

        Assert.Contains("is relative", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(_root, Read("restore", "backup", "--settings", file).DataDirectory);
    }

    [Fact]
    public void Restore_DoubtfulSetting_CreatesNoCluster()
    {
        _variables["ORLEANS_DOOZER_PEERS"] = "127.0.0.1:8053";

        var refusal = Assert.Throws<SettingsException>(Read("restore", "backup", "-d", _root).CheckWarnings);

        Assert.Contains("ORLEANS_DOOZER_PEERS is not read", refusal.Message, StringComparison.Ordinal);
    }

    private SiloSettings Read(params string[] arguments)
    {
        var parsed = SiloCommandLine.Create().Parse(arguments);
        Assert.Empty(parsed.Errors);
        var external = TestSettings.Of([.. _variables.Select(variable => (variable.Key, variable.Value))]);
        var keys = _variables.ToDictionary(
            variable => variable.Key.Replace("__", ":", StringComparison.Ordinal), string? (variable) => variable.Value);
        var variables = new ConfigurationBuilder().AddInMemoryCollection(keys).Build();
        var application = new ApplicationSettings(parsed, variables, _messages.Add);
        return application.ApplyTo(SiloCommandLine.Read(parsed, external), external);
    }
}
