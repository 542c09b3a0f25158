using System.Collections.Concurrent;
using System.Reflection;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Providers.Tests;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests how a configuration source starts, reports problems and stops.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SettingsLifetimeTests(OverOrleans shared) : IClassFixture<OverOrleans>, IDisposable
{
    private const string Cause = "no node answers at db1:8046";

    private readonly string _directory = SharedCluster.NewDirectory();
    private readonly ScratchDirectory _folder = new();
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<string> _reports = [];
    private readonly TaskCompletionSource _connected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<DoozerClient> _clients = [];
    private bool _isUnstarted;

    private string Copy => _folder.Below("last.json");

    private ClusterConnection Connection => Assert.Single(_clients).Connection;

    public void Dispose()
    {
        _clients.ForEach(client => client.Dispose());
        _folder.Dispose();
    }

    [Fact]
    public async Task Set_UntilTheNextChange_OverridesOneSetting()
    {
        using var settings = await StartAsync(CreateSource());

        settings["host"] = "local";

        Assert.Equal("local", settings["Host"]);
        await shared.Client.CreateAsync($"{_directory}/Port", "1");
        await shared.Store.WaitForSettingAsync(settings, "Port", "1");
        Assert.Equal("db", settings["Host"]);
    }

    [Fact]
    public async Task Reload_ByTheApplication_KeepsTheSettingsAndTheClient()
    {
        using var settings = await StartAsync(CreateSource());

        settings.Reload();

        Assert.Equal("db", settings["Host"]);
        Assert.Single(_clients);
        Assert.Empty(_reports);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dispose_Configuration_ClosesOnlyItsOwnClientAndIsReportedOnce(bool ownsClient)
    {
        var settings = await StartAsync(CreateSource(ownsClient));
        var provider = ProviderOf(settings);
        using var log = new LogLines();

        settings.Dispose();

        await provider.Following.WaitAsync(TestTimes.Hang);
        Assert.Equal(ownsClient, Connection.IsClosed);
        provider.SetLogger(null);
        Assert.Empty(_reports);
        provider.SetLogger(log.CreateLogger("shop"));
        Assert.Single(_reports);
        Assert.Contains("disposed", await provider.FindProblemAsync(default), StringComparison.Ordinal);
        Assert.Single(_reports);
        Assert.Empty(log.All);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Start_ClusterDoesNotAnswer_FailsWithTheCauseAndClosesItsClient(bool isUnstarted)
    {
        _isUnstarted = isUnstarted;
        var source = CreateSource();
        source.Timeout = TimeSpan.Zero;
        source.LastCopy = Copy;

        var error = Record.Exception(() => Build(source));

        Assert.IsType(isUnstarted ? typeof(InvalidOperationException) : typeof(DoozerUnavailableException), error);
        Assert.Contains(isUnstarted ? "StartAsync" : Cause, error.Message, StringComparison.Ordinal);
        await Wait.UntilAsync(() => Connection.IsClosed, "the client is closed");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Start_SettingCannotBeDecrypted_FailsAndClosesItsClient(bool isInTheCopy)
    {
        var source = CreateSource();
        source.LastCopy = Copy;
        if (isInTheCopy)
        {
            source.Timeout = TimeSpan.Zero;
            await WriteCopyAsync(SettingFormat.TextOf(EncryptWithAnUnknownKey()));
        }
        else
        {
            _connected.SetResult();
            await shared.Client.CreateAsync($"{_directory}/Host", EncryptWithAnUnknownKey());
        }

        Assert.ThrowsAny<InvalidOperationException>(() => Build(source));

        await Wait.UntilAsync(() => Connection.IsClosed, "the client is closed");
        Assert.Empty(_reports);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public async Task Start_WithoutTheCluster_WarnsUnlessTheHostIsUnstartedAndLoadsLater(bool hasCopy, bool isUnstarted)
    {
        _isUnstarted = isUnstarted;
        var source = CreateSource();
        source.Optional = !hasCopy;
        source.LastCopy = Copy;
        source.Timeout = isUnstarted ? Timeout.InfiniteTimeSpan : TimeSpan.Zero;
        await shared.Client.CreateAsync($"{_directory}/Host", "db");
        if (hasCopy)
        {
            await WriteCopyAsync("old-db");
        }

        using var settings = await Task.Run(() => Build(source)).WaitAsync(TestTimes.Hang);

        Assert.Equal(hasCopy ? "old-db" : null, settings["Host"]);
        Assert.Equal(isUnstarted ? 0 : 1, _reports.Count(report => report.Contains(Cause, StringComparison.Ordinal)));
        Assert.NotNull(await ProviderOf(settings).FindProblemAsync(default));
        _isUnstarted = false;
        _connected.SetResult();
        await shared.Store.WaitForSettingAsync(settings, "Host", "db");
        await Wait.UntilAsync(() => CopyContains("\"db\""), "the copy is saved");
    }

    [Fact]
    public async Task Start_ClusterAnswersLate_ReportsTheWaitAndItsEnd()
    {
        await shared.Client.CreateAsync($"{_directory}/Host", "db");

        var start = Task.Run(() => Build(CreateSource(slowStart: TimeSpan.Zero)));
        await Wait.UntilAsync(() => !_reports.IsEmpty, "the wait is reported");
        _connected.SetResult();

        using var settings = await start.WaitAsync(TestTimes.Hang);
        Assert.Equal("db", settings["Host"]);
        Assert.Equal(2, _reports.Count);
    }

    [Fact]
    public async Task Start_TimeoutIsInfinite_WaitsForTheSettings()
    {
        var source = CreateSource();
        source.Timeout = Timeout.InfiniteTimeSpan;

        using var settings = await Task.Run(() => StartAsync(source)).WaitAsync(TestTimes.Hang);

        Assert.Equal("db", settings["Host"]);
    }

    [Fact]
    public async Task Change_CannotBeDecrypted_IsReportedOnceAndRetried()
    {
        using var settings = await StartAsync(CreateSource());

        await shared.Client.SetAsync($"{_directory}/Host", EncryptWithAnUnknownKey(), Revision.Clobber);

        await Wait.UntilAsync(() => !_reports.IsEmpty, "the failure is reported");
        await shared.Store.WaitForSettingAsync(settings, "Host", "db");
        await shared.Client.SetAsync($"{_directory}/Host", "new-db", Revision.Clobber);
        await Wait.UntilAsync(
            () =>
            {
                _time.Advance(TimeSpan.FromSeconds(10));
                return settings["Host"] == "new-db";
            },
            "the settings are read again");
        Assert.Contains($"{_directory}/Host", Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Change_ListenerRuns_CountsAsReloadingAndItsFailureIsReported()
    {
        using var settings = await StartAsync(CreateSource());
        var provider = ProviderOf(settings);
        await Wait.UntilAsync(() => !provider.IsReloading, "the initial load is complete");
        using var listener = ChangeToken.OnChange(
            settings.GetReloadToken, () => throw new FormatException($"reloading: {provider.IsReloading}"));

        await shared.Client.DeleteAsync($"{_directory}/Host", Revision.Clobber);

        await shared.Store.WaitForSettingAsync(settings, "Host", null);
        Assert.Contains("reloading: True", Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Client_FallsBackToTcp_IsReportedOnceIfItHasNoLogOfItsOwn(bool ownsClient, int reports)
    {
        using var settings = await StartAsync(CreateSource(ownsClient));
        Connection.FallbackNotice = "the client uses TCP";

        foreach (var host in new[] { "one", "two" })
        {
            await shared.Client.SetAsync($"{_directory}/Host", host, Revision.Clobber);
            await shared.Store.WaitForSettingAsync(settings, "Host", host);
        }

        Assert.Equal(Enumerable.Repeat(Connection.FallbackNotice, reports), _reports);
    }

    /// <summary>A watch waits through an outage without an error.</summary>
    [Fact]
    public async Task Health_ClusterFailsAfterTheStart_ReportsTheOutage()
    {
        var wrapper = DispatchProxy.Create<IDoozer, Outage>();
        ((Outage)wrapper).Begin(shared.Client, calls: 0);
        using var settings = await StartAsync(new("db1", _directory, () => wrapper) { Time = _time, Timeout = TestTimes.Hang });
        var application = new ConfigurationBuilder().AddInMemoryCollection().AddConfiguration(settings).Build();

        ((Outage)wrapper).Begin(shared.Client, calls: int.MaxValue);
        var problem = await ProviderOf(application).FindProblemAsync(default);

        Assert.Contains("the test has an outage", problem, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Start_StoreHasLostTheSettingsOfTheCopy_WarnsOnce()
    {
        var source = CreateSource();
        source.LastCopy = Copy;
        await WriteCopyAsync("old-db");
        _connected.SetResult();

        using var settings = Build(source);

        Assert.Equal("old-db", settings["Host"]);
        Assert.Contains(Copy, Assert.Single(_reports), StringComparison.Ordinal);
    }

    [Fact]
    public async Task AddDoozer_WithAUri_RecordsItsAddressInTheCopy()
    {
        await shared.Client.CreateAsync($"{_directory}/Host", "db");
        var builder = new ConfigurationBuilder().AddDoozer(shared.Cluster.ConnectionString, _directory, source =>
        {
            source.LastCopy = Copy;
            source.Timeout = TestTimes.Hang;
        });

        using var settings = (ConfigurationRoot)builder.Build();

        await Wait.UntilAsync(() => CopyContains("127.0.0.1"), "the copy names its cluster");
    }

    private static DoozerConfigurationProvider ProviderOf(IConfiguration settings) =>
        Assert.Single(DoozerConfigurationProvider.FindAll(settings));

    private static ConfigurationRoot Build(DoozerConfigurationSource source) =>
        (ConfigurationRoot)new ConfigurationBuilder().Add(source).Build();

    private async Task<ConfigurationRoot> StartAsync(DoozerConfigurationSource source)
    {
        await shared.Client.CreateAsync($"{_directory}/Host", "db");
        _connected.SetResult();
        return Build(source);
    }

    private DoozerConfigurationSource CreateSource(bool ownsClient = true, TimeSpan? slowStart = null) =>
        new("db1", _directory, Connect)
        {
            OwnsClient = ownsClient,
            Report = _reports.Enqueue,
            SlowStartThreshold = slowStart ?? TestTimes.Hang,
            Time = _time,
            Timeout = TestTimes.Hang,
        };

    private DoozerClient Connect()
    {
        var options = new DoozerClientOptions();
        TestCluster.UseLongTimeouts(options);
        var connection = new ClusterConnection(_connected.Task) { Problem = Cause, IsUnstarted = () => _isUnstarted };
        var client = new DoozerClient(() => shared.Cluster.ClusterClient, options, connection, null);
        _clients.Add(client);
        return client;
    }

    private byte[] EncryptWithAnUnknownKey() => ValueCodec.Create(EncryptionKeys.Parse(EncryptionKeys.Generate()))
        .Encrypt($"{_directory}/Host", "db"u8.ToArray()).ToArray();

    private Task WriteCopyAsync(string host) =>
        new SettingsCache(Copy, new(_directory, []), _reports.Enqueue).SaveAsync(new() { ["Host"] = host });

    private bool CopyContains(string text) =>
        File.Exists(Copy) && File.ReadAllText(Copy).Contains(text, StringComparison.Ordinal);
}
