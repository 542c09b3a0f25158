using System.Text;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Doozer.SystemTests.Embedded;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Security;

/// <summary>Runs three silos that encrypt their state, and searches everything that they store or send for plaintext.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class EncryptedDataTests : IAsyncLifetime
{
    private const string Hidden = "marker-of-a-secret";
    private const string Visible = "marker-of-a-plain-value";

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-encrypted-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(3);
    private HostedSilo[] _silos = [];

    private string KeyFile => Path.Combine(_root, "shop.key");

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(KeyFile, EncryptionKeys.Generate() + "\n");
        _silos = Array.ConvertAll(_ports, port => new HostedSilo(port, Path.Combine(_root, $"{port}"), _ports, Configure));
        await Task.WhenAll(_silos.Select(silo => silo.StartAsync()));
        await ShellAsync("doozer status --wait");
    }

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Marker_InASettingAndAState_IsFoundOnlyWithoutEncryption()
    {
        await ShellAsync($"doozer put --encrypt /config/shop/Db {Hidden}; doozer put /config/shop/Name {Visible}");
        for (var silo = 0; silo < _silos.Length; silo++)
        {
            var grain = GrainId.Create("cart", $"{silo}");
            await StorageOf(silo).WriteStateAsync("state", grain, new GrainState<string>(Hidden));
            await StorageOf(silo, "plain").WriteStateAsync("state", grain, new GrainState<string>(Visible));
        }

        var places = await ReadAllPlacesAsync();

        Assert.All(places, place => Assert.True(place.Value.Contains(Visible, StringComparison.Ordinal), place.Key));
        places["logs"] = string.Concat(_silos.SelectMany(silo => silo.Warnings));
        Assert.All(places, place => Assert.False(place.Value.Contains(Hidden, StringComparison.Ordinal), place.Key));
        Assert.Contains(Hidden, await ShellAsync("doozer grain cart/0"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rotation_FollowedUnderLoad_LosesNoWrite()
    {
        await ShellAsync($"doozer put --encrypt /config/shop/ConnectionStrings/Db {Hidden}");
        using var stop = new CancellationTokenSource();
        var writers = Enumerable.Range(0, 6).Select(writer => CountAsync(writer, stop.Token)).ToList();

        await FollowAsync("docs/guides/secrets.md", "Rotate a key");
        await stop.CancelAsync();

        Assert.All(await Task.WhenAll(writers), writes => Assert.NotEqual(0, writes));
        var counts = await ShellAsync("doozer encrypt '/**' --force --dry-run");
        Assert.Matches(@"^key \S+ \(first key\): \d+\nwould encrypt 0 ", counts);
    }

    [Fact]
    public async Task Backup_PipedThroughAge_HidesThePathsAndIsReadable()
    {
        await ShellAsync($"doozer put /{Visible} 1");

        await FollowAsync("docs/operations/backup-restore.md", "Encrypt a backup");

        Assert.DoesNotContain(Visible, await ShellAsync("cat *.backup.age"), StringComparison.Ordinal);
        Assert.Equal($"/{Visible} 1\n", await ShellAsync("doozerd dump restored.backup '/marker*'"));
    }

    private void Configure(ISiloBuilder silo)
    {
        silo.Configure<ClusterOptions>(cluster => cluster.ServiceId = "shop");
        silo.AddDoozerGrainStorage("plain").Services.Configure<DoozerGrainStorageOptions>("Default", storage =>
        {
            storage.Encrypt = true;
            storage.EncryptionKeys = EncryptionKeys.FromFile(KeyFile);
        });
        silo.ConfigureLogging(logging =>
            logging.SetMinimumLevel(LogLevel.Information).AddFilter("Orleans.Doozer", LogLevel.Trace));
    }

    private IGrainStorage StorageOf(int silo, string name = "Default") =>
        _silos[silo % _silos.Length].Services.GetRequiredKeyedService<IGrainStorage>(name);

    /// <summary>Increments many counters through changing silos, and checks each against the acknowledged writes.</summary>
    private async Task<int> CountAsync(int writer, CancellationToken stop)
    {
        var acknowledged = new int[200];
        var lastRound = 0;
        for (var call = 0; lastRound < acknowledged.Length; call++)
        {
            lastRound += stop.IsCancellationRequested ? 1 : 0;
            var counter = call % acknowledged.Length;
            var grain = GrainId.Create("counter", $"{writer}-{counter}");
            var state = new GrainState<List<int>>([]);
            await StorageOf(call).ReadStateAsync("state", grain, state, CancellationToken.None);
            Assert.Equal(acknowledged[counter], state.State!.Count);
            state.State.Add(call);
            await StorageOf(call).WriteStateAsync("state", grain, state, CancellationToken.None);
            acknowledged[counter]++;
        }

        return acknowledged.Sum();
    }

    private async Task<Dictionary<string, string>> ReadAllPlacesAsync()
    {
        var places = new Dictionary<string, string>
        {
            ["backup"] = await ShellAsync("doozer backup --all -"),
            ["dump"] = await ShellAsync("doozer dump '/**'"),
            ["export"] = await ShellAsync("doozer export /config/shop"),
            ["last copy"] = await ReadLastCopyAsync(),
        };
        foreach (var port in _ports)
        {
            places[$"HTTP of {port}"] = await ReadOverHttpAsync(port);

            // Closing a journal's file in this process would release SQLite's locks.
            places[$"disk of {port}"] = await ShellAsync($"grep -rhao 'marker-of[a-z-]*' {port}");
        }

        return places;
    }

    private async Task<string> ReadLastCopyAsync()
    {
        var copy = Path.Combine(_root, "last.json");
        using var settings = new ConfigurationManager();
        settings.AddDoozer(_silos[0].Doozer, "/config/shop", source =>
        {
            source.LastCopy = copy;
            source.EncryptionKeys = EncryptionKeys.FromFile(KeyFile);
        });
        Assert.Equal(Hidden, settings["Db"]);
        await Wait.UntilAsync(() => Task.FromResult(File.Exists(copy)), "the copy is saved");
        return await File.ReadAllTextAsync(copy);
    }

    private async Task<string> ReadOverHttpAsync(int port)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var paths = await _silos[0].Doozer.WalkAsync("/config/**").Concat(_silos[0].Doozer.WalkAsync("/grain/**"))
            .Select(file => Uri.EscapeDataString(file.Path)).ToListAsync();
        var text = new StringBuilder();
        string[] lists = ["api/find?glob=/**", "api/changes", "api/log?path=/config/shop", "metrics"];
        string[] views = ["file", "raw", "history"];
        foreach (var route in lists.Concat(paths.SelectMany(path => views.Select(view => $"api/{view}?path={path}"))))
        {
            text.Append(await http.GetStringAsync(new Uri($"http://127.0.0.1:{port + 5000}/{route}")));
        }

        return text.ToString();
    }

    private async Task FollowAsync(string page, string heading)
    {
        // The blocks share their variables. Only the exit code of a whole block stops the reader.
        var blocks = Manual.Blocks(Manual.Section(page, heading), "sh").Select(block => $"{{ {block} }} || exit\n");
        await ShellAsync(string.Concat(blocks).Replace("/backups/", "", StringComparison.Ordinal));
    }

    private async Task<string> ShellAsync(string script)
    {
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}:/usr/bin:/bin",
            ["DOOZER_ENCRYPTION_KEY_FILE"] = KeyFile,
        };
        var result = await Programs.RunAsync(
            "/bin/bash", ["-ec", $"cd {_root}\n{script}"], uri: _silos[0].Uri, environment: variables, seconds: 120);
        Assert.True(result.ExitCode == 0, $"{script}: {result}");
        return result.Output;
    }
}
