using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.SystemTests.Drills;
using Orleans.Doozer.SystemTests.Embedded;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Security;

/// <summary>Runs <c>doozer encrypt</c> beside three silos whose grains persist their state in every way that Orleans offers.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class ReencodingUnderLoadTests : IAsyncLifetime
{
    // The busy grains write during a command. The idle ones stay active across it, so it always overtakes their ETags.
    private const string Busy = "reencoded-busy";
    private const string Idle = "reencoded-idle";

    private static readonly Type[] Kinds =
    [
        typeof(CallTallyGrain), typeof(ClearingTallyGrain), typeof(TimerTallyGrain), typeof(DeactivationTallyGrain),
        typeof(EventLogTallyGrain), typeof(SnapshotTallyGrain), typeof(SubscriptionTallyGrain),
    ];

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-reencoding-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(3);
    private readonly Dictionary<string, int> _totals = new() { [Busy] = 0, [Idle] = 0 };
    private readonly ConcurrentQueue<string> _conflicts = [];
    private HostedSilo[] _silos = [];

    private string KeyFile => Path.Combine(_root, "shop.key");

    private IGrainFactory Grains => _silos[0].Services.GetRequiredService<IGrainFactory>();

    public async Task InitializeAsync()
    {
        // Orleans swallows the conflicts of timers and event logs, so only this event sees all of them.
        AppDomain.CurrentDomain.FirstChanceException += RecordConflict;
        await File.WriteAllTextAsync(KeyFile, EncryptionKeys.Generate());
    }

    public async Task DisposeAsync()
    {
        AppDomain.CurrentDomain.FirstChanceException -= RecordConflict;
        await StopAsync();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Grains_ThroughAnEncryptionTwoRotationsAndAnUndo_SeeNoConflictAndKeepExactTotals()
    {
        await RestartAsync(encrypt: false);
        await AddAsync(Idle);

        await RestartAsync(encrypt: true);
        await ReencodeUnderLoadAsync();
        for (var rotation = 0; rotation < 2; rotation++)
        {
            var key = EncryptionKeys.Generate();
            var earlier = await File.ReadAllTextAsync(KeyFile);
            await DistributeAsync($"{earlier}\n{key}");
            await DistributeAsync($"{key}\n{earlier}");
            await ReencodeUnderLoadAsync();
        }

        await RestartAsync(encrypt: false);
        await ReencodeUnderLoadAsync("--undo");

        await RestartAsync(encrypt: false);
        await AssertTotalsAsync();
        Assert.Matches(@"^not encrypted: \d+\nwould", await RunAsync("encrypt", "/grain/shop/**", "--dry-run"));
    }

    private async Task ReencodeUnderLoadAsync(params string[] options)
    {
        await AssertTotalsAsync();
        var command = RunAsync(["encrypt", "/grain/shop/**", .. options]);
        do
        {
            await AddAsync(Busy);
        }
        while (!command.IsCompleted);

        Assert.Matches(@"^(encrypted|decoded) [1-9]", await command);
        await AddAsync(Idle);
        await AssertTotalsAsync();
    }

    private async Task AddAsync(string key)
    {
        var transfer = Grains.GetGrain<IDrillTellerGrain>(key).TransferAsync();
        await Task.WhenAll(Kinds.Select(kind => TallyOf(kind, key).AddAsync()).Append(transfer));
        _totals[key]++;
    }

    private async Task AssertTotalsAsync()
    {
        foreach (var (key, total) in _totals)
        {
            await Wait.UntilAsync(
                async () => !_conflicts.IsEmpty || await TallyOf(typeof(TimerTallyGrain), key).ReadAsync() >= total,
                "the timer has written");
            Assert.Empty(_conflicts);
            var counts = await Task.WhenAll(Kinds.Select(kind => TallyOf(kind, key).ReadAsync()));
            Assert.Equal(Kinds.Select(_ => total), counts);
            Assert.Equal(new long[] { -total, total }, await Grains.GetGrain<IDrillTellerGrain>(key).ReadAsync());
        }
    }

    private ITallyGrain TallyOf(Type kind, string key) => Grains.GetGrain<ITallyGrain>(key, kind.FullName);

    /// <summary>Writes the key file, and waits as the guide does: until every storage of every silo has logged its key IDs.</summary>
    private async Task DistributeAsync(string keys)
    {
        await File.WriteAllTextAsync(KeyFile, keys);
        var ids = (await RunAsync("secret", "--key-ids")).TrimEnd();
        await Wait.UntilAsync(() => Task.FromResult(Array.TrueForAll(_silos, HasLogged)), "the silos have the keys");

        bool HasLogged(HostedSilo silo) =>
            silo.HasWarned($"'Default', which encrypts: {ids}") && silo.HasWarned($"'PubSubStore', which encrypts: {ids}");
    }

    private async Task RestartAsync(bool encrypt)
    {
        if (_silos.Length > 0)
        {
            await AssertTotalsAsync();
            await StopAsync();
        }

        _silos = Array.ConvertAll(
            _ports, port => new HostedSilo(port, Path.Combine(_root, $"{port}"), _ports, silo => Configure(silo, encrypt)));
        await Task.WhenAll(_silos.Select(silo => silo.StartAsync()));
        await RunAsync("status", "--wait");
    }

    private Task StopAsync() => Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));

    private void Configure(ISiloBuilder silo, bool encrypt)
    {
        var keys = EncryptionKeys.FromFile(KeyFile);
        silo.Configure<ClusterOptions>(cluster => cluster.ServiceId = "shop");
        silo.UseTransactions().AddLogStorageBasedLogConsistencyProvider().AddStateStorageBasedLogConsistencyProvider();
        silo.AddMemoryStreams(SubscriptionTallyGrain.Provider, streams => streams.ConfigurePartitioning(1));
        silo.Configure<TransactionalStateOptions>(options =>
        {
            options.LockTimeout = TestTimes.Hang;
            options.PrepareTimeout = TestTimes.Hang;
        });
        silo.Services.ConfigureAll<DoozerGrainStorageOptions>(storage =>
        {
            storage.Encrypt = encrypt;
            storage.EncryptionKeys = keys;
        });
        silo.ConfigureLogging(logging => logging.AddFilter("Orleans.Doozer.DoozerGrainStorage", LogLevel.Information));
    }

    private void RecordConflict(object? sender, FirstChanceExceptionEventArgs thrown)
    {
        if (thrown.Exception is InconsistentStateException { Message: var message }
            && message.Contains("reencoded-", StringComparison.Ordinal))
        {
            _conflicts.Enqueue(message);
        }
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var keys = new Dictionary<string, string> { ["DOOZER_ENCRYPTION_KEY_FILE"] = KeyFile };
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: _silos[0].Uri, environment: keys, seconds: 120);
        Assert.True(result.ExitCode == 0, $"doozer {string.Join(' ', arguments)}: {result}");
        return result.Output;
    }
}
