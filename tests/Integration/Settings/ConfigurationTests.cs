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

        await shared.Client.SetAsync($"{_directory}/Prices/Discount", "20", Revision.Clobber);
        await shared.Store.WaitForSettingAsync(settings, "Prices:Discount", "20");
        await shared.Client.DeleteAsync($"{_directory}/Prices/Discount", Revision.Clobber);
        await shared.Store.WaitForSettingAsync(settings, "Prices:Discount", null);

        await shared.Client.CreateAsync($"{_directory}/Open", "yes");
        await shared.Cluster.UntilAsync(
            () => File.ReadAllText(_copy).Contains("yes", StringComparison.Ordinal), "the cached settings were not updated");
        await using var unreachable = DoozerClient.Connect(UnreachableCluster.Uri);
        using var withoutCluster = Build(
            unreachable, source => (source.LastCopy, source.Timeout) = (_copy, TimeSpan.FromMilliseconds(1)));
        Assert.Equal("yes", withoutCluster["Open"]);
    }

    [Fact]
    public async Task Load_ClusterAnswersInTime_NotifiesNoListenerUntilASettingChanges()
    {
        await shared.Client.CreateAsync($"{_directory}/Open", "yes");
        var builder = new ConfigurationBuilder().AddDoozer(shared.Client, _directory, source => source.Timeout = TestTimes.Hang);
        using var provider = (DoozerConfigurationProvider)builder.Sources[0].Build(builder);
        var changed = provider.GetReloadToken();

        provider.Load();
        await shared.Cluster.UntilAsync(() => !provider.IsReloading, "the initial load did not complete");

        Assert.False(changed.HasChanged);
        await shared.Client.SetAsync($"{_directory}/Open", "no", Revision.Clobber);
        await shared.Cluster.UntilAsync(() => changed.HasChanged, "the change was not reported");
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

        await shared.Store.WaitForSettingAsync(settings, "Every", "2");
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

        await shared.Client.CreateAsync($"{_directory}/FeatureManagement/Beta", "true");
        await shared.Store.WaitForSettingAsync(settings, "FeatureManagement:Beta", "true");

        Assert.True(await features.IsEnabledAsync("Beta"));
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
