using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

/// <summary>Tests how <c>doozerd</c>, <c>restore</c> and <c>recover</c> read the settings of <c>UseEmbeddedDoozer</c>.</summary>
public sealed class ApplicationSettingsTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-application-").FullName;
    private readonly List<string> _messages = [];
    private readonly Dictionary<string, string> _variables = [];
    private readonly int _port = TestPorts.TakeForDoozerd(1)[0];

    public ApplicationSettingsTests()
    {
        _variables["Orleans__Doozer__Address"] = $"127.0.0.1:{_port}";
        _variables["Orleans__Doozer__Peers"] = $"127.0.0.1:8051; 127.0.0.1:{_port}";
    }

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [InlineData("restore backup")]
    [InlineData("recover")]
    public async Task Command_OnlyVariables_UsesTheSilosDirectoryRegistersAndName(string command)
    {
        _variables["Orleans__Doozer__DataDirectory"] = $"\"{_root}\"";
        _variables["Orleans__ClusterId"] = "blue";

        var settings = await ReadAsync(command.Split(' '));

        Assert.Equal((_root, "blue"), (settings.DataDirectory, settings.ClusterName));
        Assert.Equal($"127.0.0.1:{_port + 15_000}", settings.Embedded!.Address);
        Assert.Equal(["127.0.0.1:23051", $"127.0.0.1:{_port + 15_000}"], settings.Embedded.Peers);
    }

    [Fact]
    public async Task Command_SecretIsInTheSection_UsesItWithoutAWarning()
    {
        var secret = ClusterSecret.Create();
        _variables["Orleans__Doozer__Secret"] = secret;

        var settings = await ReadAsync("restore", "backup", "-d", _root);

        Assert.Equal(secret, settings.OrleansIdentity!.Secret);
        Assert.Empty(settings.Warnings);
        Assert.DoesNotContain(secret, Assert.Single(_messages), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Command_SeveralSources_AppliesThemInTheApplicationsOrder()
    {
        var file = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(file, """{"Orleans":{"ClusterId":"test"},"Store":{"Address":"127.0.0.1:1","DataDirectory":"own"}}""");
        File.WriteAllText(Path.Combine(_root, "appsettings.Production.json"), """{"Orleans":{"ClusterId":"blue"}}""");
        _variables.Clear();
        _variables["Store__Address"] = "127.0.0.1:2";

        var settings = await ReadAsync("recover", "--settings", file, "--section", "Store");
        var overridden = await ReadAsync("recover", "--settings", file, "--section", "Store", "-d", _root, "-c", "green");

        Assert.Equal((Path.Combine(_root, "own"), "blue"), (settings.DataDirectory, settings.ClusterName));
        Assert.Equal("127.0.0.1:15002", settings.Embedded!.Address);
        Assert.Empty(settings.Embedded.Peers);
        Assert.Equal((_root, "green"), (overridden.DataDirectory, overridden.ClusterName));
    }

    [Fact]
    public async Task Command_LaterFileSetsAKeyToNull_UnsetsIt()
    {
        var file = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(file, """{"Orleans":{"Doozer":{"Peers":"127.0.0.1:1,127.0.0.1:2","DataDirectory":"own"}}}""");
        File.WriteAllText(Path.Combine(_root, "appsettings.Production.json"), """{"Orleans":{"Doozer":{"Peers":null}}}""");
        _variables.Remove("Orleans__Doozer__Peers");

        var settings = await ReadAsync("recover", "--settings", file);

        Assert.Empty(settings.Embedded!.Peers);
        Assert.Equal(Path.Combine(_root, "own"), settings.DataDirectory);
    }

    [Theory]
    [InlineData("--silo 127.0.0.1:7 --silos 127.0.0.1:7", "127.0.0.1:7")]
    [InlineData("--external-membership", null)]
    [InlineData("-l 127.0.0.1:9000", "127.0.0.1:24000")]
    [InlineData("--all-stopped", "127.0.0.1:23046")]
    public async Task Command_ReleasedOptions_KeepTheirMeaning(string options, string? register)
    {
        if (options == "--all-stopped")
        {
            _variables["Orleans__Doozer__DataDirectory"] = Path.Combine(_root, "other");
        }

        var settings = await ReadAsync(["restore", "backup", "-d", _root, .. options.Split(' ')]);
        Assert.Equal(register, settings.Membership.Address);
        Assert.Contains("are not used", Assert.Single(_messages), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("recover", "DataDirectory is not set")]
    [InlineData("recover --settings missing.json", "there is no file")]
    [InlineData("recover --settings missing.json --external-membership", "in one way")]
    public async Task Command_DescribesNoSingleStorageSilo_IsRefused(string command, string expected)
    {
        _variables["Orleans__Doozer__Address"] = "127.0.0.1:8054";

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => ReadAsync(command.Split(' ')));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_ConfirmedForTheSilosOwnDirectory_StillUsesTheVariables()
    {
        _variables["Orleans__Doozer__DataDirectory"] = _root;

        var settings = await ReadAsync("restore", "backup", "-d", _root + Path.DirectorySeparatorChar, "--all-stopped");
        Assert.NotNull(settings.Embedded);
    }

    [Fact]
    public async Task Restore_RelativeDirectory_NeverStartsAtTheWorkingDirectory()
    {
        var file = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(file, "{}");
        _variables["Orleans__Doozer__DataDirectory"] = ".";

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => ReadAsync("restore", "backup"));

        Assert.Contains("is relative", refusal.Message, StringComparison.Ordinal);
        var settings = await ReadAsync("restore", "backup", "--settings", file);
        Assert.Equal(_root, settings.DataDirectory);
    }

    [Fact]
    public async Task Restore_DoubtfulSetting_CreatesNoCluster()
    {
        _variables["ORLEANS_DOZER_PEERS"] = "127.0.0.1:8053";

        var settings = await ReadAsync("restore", "backup", "-d", _root);
        var refusal = Assert.Throws<OrleansConfigurationException>(() => NodeRun.CheckDirectory(settings.Plan));

        Assert.Contains("ORLEANS_DOZER_PEERS is not read", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("store", "scratch", false)]
    [InlineData("store", "restore", false)]
    [InlineData(".", "scratch", false)]
    [InlineData("store", "store", true)]
    [InlineData("../data/store/", "elsewhere/data/store", true)]
    public async Task Restore_VariablesNameARelativeDirectory_UsesThemOnlyIfItMayBeTheTarget(string own, string given, bool uses)
    {
        _variables["Orleans__Doozer__DataDirectory"] = own;

        var restore = await ReadAsync("restore", "backup", "-d", Path.Combine(_root, given));
        var recovery = await ReadAsync("recover", "-d", Path.Combine(_root, given));

        Assert.Equal(uses, restore.Embedded is not null);
        Assert.NotNull(recovery.Embedded);
    }

    [Theory]
    [InlineData(10_000)]
    [InlineData(15_000)]
    public async Task Restore_SiloRunsAtTheAddressOfTheVariables_IgnoresThem(int offset)
    {
        using var silo = new TcpListener(IPAddress.Loopback, _port + offset);
        silo.Start();

        var settings = await ReadAsync("restore", "backup", "-d", _root);

        Assert.Null(settings.Embedded);
        Assert.Contains("a silo is running", Assert.Single(_messages), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_FileOfAnEnvironment_IsReadWithItsBaseFile()
    {
        var file = Path.Combine(_root, "appsettings.Staging.json");
        var basis = Path.Combine(_root, "appsettings.json");
        File.WriteAllText(basis, """{"Orleans":{"ClusterId":"blue","Doozer":{"DataDirectory":"base"}}}""");
        File.WriteAllText(file, """{"Orleans":{"Doozer":{"DataDirectory":"staging"}}}""");
        File.WriteAllText(Path.Combine(_root, "appsettings.Production.json"), """{"Orleans":{"ClusterId":"wrong"}}""");

        var settings = await ReadAsync("restore", "backup", "--settings", file);

        Assert.Equal((Path.Combine(_root, "staging"), "blue"), (settings.DataDirectory, settings.ClusterName));
        Assert.Contains($"{basis}, {file}", settings.Source, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_ApplicationsFileIsNotNamed_WarnsThatItIsNotUsed()
    {
        File.WriteAllText(Path.Combine(_root, "appsettings.json"), """{"Orleans":{"Doozer":{"DataDirectory":"store"}}}""");
        _variables.Clear();

        var settings = await ReadAsync("restore", "backup");

        Assert.Null(settings.Embedded);
        Assert.Contains("appsettings.json is not used", Assert.Single(_messages), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Serving_VariablesOfAStatefulSet_HasTheSilosPortsAndSecret()
    {
        var secret = ClusterSecret.Create();
        _variables["DOOZER_SECRET_FILE"] = Path.Combine(_root, "secret");
        await File.WriteAllTextAsync(_variables["DOOZER_SECRET_FILE"], secret);
        _variables["Orleans__Doozer__DataDirectory"] = Path.Combine(_root, "doozer");
        _variables["Orleans__Doozer__ReplaceDamaged"] = "true";

        var settings = await ReadAsync("--section", "Orleans:Doozer", "--stores", "state,default");

        Assert.Equal(
            [_port, _port + 5_000, _port + 10_000, _port + 15_000, _port + 20_000],
            [settings.Listen!.Port, settings.Web!.Address.Port, settings.SiloPort, settings.RegisterPort, settings.GatewayPort]);
        Assert.Equal(settings.Embedded!.Address, settings.RegisterAddress);
        Assert.Equal(settings.Embedded.Peers, settings.Attach.Select(peer => $"{peer}"));
        Assert.Equal((secret, secret), (settings.Identity!.Secret, settings.OrleansIdentity!.Secret));
        Assert.Equal(["default", "state"], settings.Stores);
        Assert.True(settings.Served!.HasGrainPrefix);
        Assert.False(settings.ReplacesDamaged);
        Assert.Empty(settings.Warnings);
    }

    [Fact]
    public async Task Serving_SameMemoryAsTheSilo_HasTheSameLimit()
    {
        const long Heap = 512 << 20;
        var served = new DoozerOptions();

        (await ReadAsync("--section", "Orleans:Doozer", "-d", _root)).Apply(served);

        Assert.Equal(new MemoryBudget(new(), Heap).FileBytes, new MemoryBudget(served, Heap).FileBytes);
    }

    [Fact]
    public async Task Serving_SiloHasALongerHistory_KeepsIt()
    {
        _variables["Orleans__Doozer__HistoryBytes"] = "1GiB";
        var served = new DoozerOptions();

        (await ReadAsync("--section", "Orleans:Doozer", "-d", _root)).Apply(served);

        Assert.Equal(1 << 30, served.HistoryBytes);
    }

    [Fact]
    public async Task Serving_VariablesOfDoozerd_AreNotUsed()
    {
        _variables["DOOZER_LISTEN"] = "not an address";
        _variables["DOOZER_MEMORY"] = "true";

        var settings = await ReadAsync("--section", "Orleans:Doozer", "-d", _root, "-w", "false");

        Assert.Equal(($"127.0.0.1:{_port}", _root), ($"{settings.Name}", settings.DataDirectory));
        Assert.Equal(2, settings.Notices.Count(notice => notice.Contains("is not used", StringComparison.Ordinal)));
        Assert.Null(settings.Web);
    }

    [Theory]
    [InlineData("", "describe a routing silo")]
    [InlineData("-l 127.0.0.1:9000", "exclude -l;")]
    [InlineData("--memory", "exclude --memory;")]
    [InlineData("--timeout 5", "exclude --timeout;")]
    [InlineData("--dump", "with -d instead")]
    [InlineData("delete-damaged-copy", "does not read --settings")]
    public async Task Serving_DescribesNoSingleStorageSilo_IsRefusedWithOneMessage(string options, string expected)
    {
        _variables["Orleans__Doozer__Address"] = "127.0.0.1:8054";
        var arguments = $"--section Orleans:Doozer {options}".Split(' ', StringSplitOptions.RemoveEmptyEntries);

        var refusal = await Assert.ThrowsAsync<SettingsException>(() => ReadAsync(arguments));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_messages);
    }

    [Fact]
    public async Task Serving_DoubtfulSettingAndNoData_CreatesNoCluster()
    {
        _variables["ORLEANS_DOZER_PEERS"] = "127.0.0.1:8053";

        var settings = await ReadAsync("--section", "Orleans:Doozer", "-d", _root);

        Assert.Throws<OrleansConfigurationException>(() => NodeRun.CheckDirectory(settings.Plan));
    }

    [Theory]
    [InlineData("recover", "ORLEANS_DOOZER_PEERS")]
    [InlineData("--section Orleans:Doozer", "DOOZER_SECRT")]
    public async Task Command_VitalSettingIsMisspelled_IsRefused(string command, string variable)
    {
        _variables[variable] = "x";

        var refusal = await Assert.ThrowsAsync<OrleansConfigurationException>(
            () => ReadAsync([.. command.Split(' '), "-d", _root]));

        Assert.Contains($"{variable} is not read", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("restore backup", "DOTNET_ENVIRONMENT", "Production", true)]
    [InlineData("restore backup", "DOTNET_ENVIRONMENT", "Development", false)]
    [InlineData("restore backup", "Orleans__Doozer__Temporary", "true", false)]
    [InlineData("restore backup", "DOOZER_TEMPORARY", "true", false)]
    [InlineData("restore backup --temporary", "DOTNET_ENVIRONMENT", "Production", false)]
    [InlineData("recover", "DOTNET_ENVIRONMENT", "Production", false)]
    public async Task Command_DirectoryInMemory_IsRefusedIfItCreatesADeployedSilosData(
        string command, string variable, string value, bool isRefused)
    {
        _variables[variable] = value;

        var settings = await ReadAsync([.. command.Split(' '), "-d", $"/dev/shm/{Path.GetFileName(_root)}"]);

        Assert.Equal(isRefused && OperatingSystem.IsLinux(), Record.Exception(settings.RequireSafe) is SettingsException);
    }

    private async Task<SiloSettings> ReadAsync(params string[] arguments)
    {
        var parsed = SiloCommandLine.Create().Parse(arguments);
        Assert.Empty(parsed.Errors);
        var external = TestSettings.Of([.. _variables.Select(variable => (variable.Key, variable.Value))]);
        ServedSiloCommandLine.RequireNoConflict(parsed);
        ServedSiloCommandLine.DiscardReplaced(parsed, external);
        var keys = _variables.ToDictionary(
            variable => variable.Key.Replace("__", ":", StringComparison.Ordinal), string? (variable) => variable.Value);
        var variables = new ConfigurationBuilder().AddInMemoryCollection(keys).Build();
        var application = new ApplicationSettings(parsed, variables, _root, _messages.Add);
        var settings = SiloCommandLine.Read(parsed, external) with { ProbeTimeout = TestTimes.Hang };
        return await application.ApplyAsync(settings, external, default);
    }
}
