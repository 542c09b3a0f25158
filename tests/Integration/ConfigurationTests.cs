using System.Collections.Concurrent;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.FeatureManagement;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public abstract class ConfigurationTests(SharedCluster shared) : IDisposable
{
    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly string _copy = Path.GetTempFileName();
    private readonly ConcurrentQueue<string> _reports = new();

    public void Dispose()
    {
        File.Delete(_copy);
        GC.SuppressFinalize(this);
    }

    [Fact]
    public async Task Settings_ThatChange_LoadImmediatelyReloadAndAreRemoved()
    {
        await shared.Client.CreateAsync($"{_directory}/Prices/Discount", "10");
        using var settings = Build(shared.Client, source => source.LastCopy = _copy);
        Assert.Equal("10", settings["prices:discount"]);

        await ChangeAsync(() => shared.Client.SetAsync($"{_directory}/Prices/Discount", "20", Revision.Clobber), expected: "20");
        await ChangeAsync(() => shared.Client.DeleteAsync($"{_directory}/Prices/Discount", Revision.Clobber), expected: null);

        await shared.Client.CreateAsync($"{_directory}/Open", "yes");
        await shared.Cluster.UntilAsync(
            () => File.ReadAllText(_copy).Contains("yes", StringComparison.Ordinal), "the cached settings were not updated");
        await using var unreachable = DoozerClient.Connect(UnreachableCluster.Uri);
        using var withoutCluster = Build(
            unreachable, source => (source.LastCopy, source.Timeout) = (_copy, TimeSpan.FromMilliseconds(1)));
        Assert.Equal("yes", withoutCluster["Open"]);

        // The notification of the initial load may arrive late, so only one with the expected value counts.
        async Task ChangeAsync(Func<Task> change, string? expected)
        {
            var reloaded = new TaskCompletionSource();
            using var registration = ChangeToken.OnChange(
                settings.GetReloadToken, () => _ = settings["Prices:Discount"] == expected && reloaded.TrySetResult());
            await change();
            await reloaded.Task.WaitAsync(TestTimes.Hang);
            Assert.Equal(expected, settings["Prices:Discount"]);
        }
    }

    [Fact]
    public async Task Settings_TransactionSpansSeveralPagesOfTheWatch_ChangeTogether()
    {
        string[] keys = ["A", "B", "C", "D", "E"];
        await using var client = new DoozerClient(shared.Cluster.ClusterClient, new() { PageSize = 1 });
        using var settings = Build(client, _ => { });
        var counts = new ConcurrentQueue<int>();
        using var registration = ChangeToken.OnChange(
            settings.GetReloadToken, () => counts.Enqueue(keys.Count(key => settings[key] is not null)));

        await keys.Aggregate(shared.Client.Transaction(), (all, key) => all.Set($"{_directory}/{key}", "x")).CommitAsync();

        await shared.Cluster.UntilAsync(() => counts.Contains(keys.Length), "the settings were not reloaded");
        Assert.DoesNotContain(counts, count => count > 0 && count < keys.Length);
    }

    [Fact]
    public async Task Settings_OneIsUnreadable_DoesNotBlockTheNextChange()
    {
        using var settings = Build(shared.Client, _ => { });
        Assert.Contains("There are no settings", Assert.Single(_reports), StringComparison.Ordinal);
        _reports.Clear();
        using var listener = ChangeToken.OnChange(
            settings.GetReloadToken,
            () => _ = settings["Every"] == "two" ? throw new FormatException("'two' is not a number") : 0);

        await shared.Client.CreateAsync($"{_directory}/Every", "two");
        await shared.Client.SetAsync($"{_directory}/Every", "2", Revision.Clobber);

        await shared.Cluster.UntilAsync(() => settings["Every"] == "2", "the corrected setting was not loaded");
        Assert.All(_reports, report => Assert.Contains("'two' is not a number", report, StringComparison.Ordinal));
    }

    /// <summary>
    /// Logging is unavailable while configuration is first read. Later, errors must go to the log, because standard error is not
    /// monitored.
    /// </summary>
    [Fact]
    public async Task Settings_OneOfTheWrongTypeWhileTheHostRuns_IsLogged()
    {
        var builder = Host.CreateApplicationBuilder();
        using var log = new LogLines();
        builder.Configuration.AddDoozer(shared.Client, _directory);
        builder.Services.AddDoozerClient(UnreachableCluster.Uri).AddSingleton<ILoggerFactory>(log)
            .Configure<Prices>(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync();
        Assert.Equal(0, host.Services.GetRequiredService<IOptionsMonitor<Prices>>().CurrentValue.Discount);

        await shared.Client.CreateAsync($"{_directory}/Discount", "1o");

        await log.UntilAsync(line => line.Contains("a change listener failed", StringComparison.Ordinal)
            && line.Contains("'Discount'", StringComparison.Ordinal));
        await host.StopAsync();
    }

    [Fact]
    public async Task Settings_ThatAreFeatureFlags_SwitchThemWhileTheApplicationRuns()
    {
        using var settings = Build(shared.Client, _ => { });
        await using var services = new ServiceCollection().AddSingleton<IConfiguration>(settings)
            .AddFeatureManagement().Services.BuildServiceProvider();
        var features = services.GetRequiredService<IFeatureManager>();
        Assert.False(await features.IsEnabledAsync("Beta"));
        var reloaded = new TaskCompletionSource();
        using var registration = ChangeToken.OnChange(settings.GetReloadToken, () => reloaded.TrySetResult());

        await shared.Client.CreateAsync($"{_directory}/FeatureManagement/Beta", "true");

        await reloaded.Task.WaitAsync(TestTimes.Hang);

        // The feature manager is notified of the same change, possibly a moment later.
        await shared.Cluster.UntilAsync(
            () => features.IsEnabledAsync("Beta").GetAwaiter().GetResult(), "the feature is still off");
    }

    private ConfigurationRoot Build(IDoozer doozer, Action<DoozerConfigurationSource> configure) =>
        (ConfigurationRoot)new ConfigurationBuilder().AddDoozer(doozer, _directory, source =>
        {
            (source.Timeout, source.Report) = (TestTimes.Hang, _reports.Enqueue);
            configure(source);
        }).Build();

    private sealed class Prices
    {
        public int Discount { get; set; }
    }
}

public sealed class ConfigurationTestsOverOrleans(OverOrleans shared) : ConfigurationTests(shared), IClassFixture<OverOrleans>;

public sealed class ConfigurationTestsOverTcp(OverTcp shared) : ConfigurationTests(shared), IClassFixture<OverTcp>;
