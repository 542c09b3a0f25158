using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>
/// Tests silos and clients that are clustered through configuration only, and a store with another clustering provider.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ConfigurationTests : IDisposable
{
    private static readonly string Listen = $"{RegisterCluster.NewAddress()}";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-configuration-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Configuration_ClusterId_NamesTheClusterUnlessTheSectionDoes()
    {
        (string, string?)[] section = Section(Listen, ("InMemory", "true"));

        using var named = Silo([.. section, ("Orleans:ClusterId", "east"), ("Orleans:ServiceId", "shop")]);
        using var own = Silo([.. section, ("Orleans:ClusterId", "east"), ("Orleans:Clustering:ClusterName", "west")]);
        using var silent = Silo(section);

        Assert.Equal("east", named.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId);
        Assert.Equal("shop", named.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId);
        Assert.Equal("west", own.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId);
        Assert.Equal("local", silent.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId);
    }

    [Fact]
    public async Task UseDoozerClustering_AddressesOnly_ServesAndKeepsTheServiceId()
    {
        var ports = TestPorts.Take(3);
        using var host = Host.CreateDefaultBuilder().UseOrleans(silo => silo
            .UseDoozerClustering($"127.0.0.1:{ports[0]}", [$"127.0.0.1:{ports[0]}"], Path.Combine(_root, "register"))
            .ConfigureEndpoints(IPAddress.Loopback, ports[1], ports[2])
            .Configure<ClusterOptions>(cluster => cluster.ServiceId = "shop")).Build();

        await host.StartAsync();

        Assert.Equal("shop", host.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId);
        Assert.True(Directory.Exists(Path.Combine(_root, "register")));
        await host.StopAsync();
    }

    [Theory]
    [InlineData("Listen", null, "Listen is not set")]
    [InlineData("Listen", "nonsense", "Listen 'nonsense' is not an address")]
    [InlineData("Listen", "localhost:1", "must be an IP address")]
    [InlineData("Listen", "0.0.0.0:1", "set AdvertisedAddress")]
    [InlineData("Attach", "nonsense", "Attach 'nonsense' is not an address")]
    [InlineData("ConnectionString", "nonsense", "ConnectionString 'nonsense' is not a cluster address")]
    [InlineData("InMemory", "perhaps", "InMemory is neither")]
    [InlineData("Secrt", "a", "has no setting Secrt")]
    [InlineData("InMemory", null, "Data is not set")]
    [InlineData("Data", "somewhere", "are mutually exclusive")]
    [InlineData("Acceptors", "two", "Acceptors 'two' is not a number")]
    [InlineData("ServiceKey", "coordination", "there is no connection string 'coordination'")]
    [InlineData("Acceptors", "2", "must be 1, 3 or 5")]
    public async Task Configuration_InvalidSiloSettings_AreRejectedInOneLine(string key, string? value, string expected)
    {
        var section = Section(Listen, ("InMemory", "true")).Where(pair => pair.Key != $"Orleans:Clustering:{key}")
            .Append(($"Orleans:Clustering:{key}", value)).ToArray();

        await RequireRefusalAsync(() => Silo(section), expected);
    }

    [Fact]
    public async Task Configuration_OfASiloThatNamesAnotherCluster_NeedsThePackageForThat() => await RequireRefusalAsync(
        () => Silo(("Orleans:Clustering:ProviderType", "Doozer"), ("Orleans:Clustering:ServiceKey", "coordination"), ("ConnectionStrings:coordination", "doozer:?ca=127.0.0.1")),
        "the package Orleans.Doozer.Providers: add it");

    [Theory]
    [InlineData("Attach", null, "no address is set")]
    [InlineData("Attach", "nonsense", "Attach 'nonsense' is not an address")]
    [InlineData("ConnectionString", "doozer:?", "names no address")]
    public async Task Configuration_InvalidClientSettings_AreRejectedInOneLine(string key, string? value, string expected) =>
        await RequireRefusalAsync(() => Client((key, value)), expected);

    [Fact]
    public async Task Configuration_UnusableDataDirectory_IsRejectedInOneLine()
    {
        var file = Path.Combine(_root, "file");
        await File.WriteAllTextAsync(file, "x");
        await RequireRefusalAsync(() => Silo(Section(Listen, ("Data", file))), "is a file");

        var foreign = Directory.CreateDirectory(Path.Combine(_root, "foreign")).FullName;
        await File.WriteAllTextAsync(Path.Combine(foreign, "register.db"), new string('x', 4096));
        await RequireRefusalAsync(() => Silo(Section(Listen, ("Data", foreign))), "is not the database of a node");

        using var held = SqliteRegisterStorage.Open(Path.Combine(_root, "held"));
        await RequireRefusalAsync(() => Silo(Section(Listen, ("Data", Path.Combine(_root, "held")))), "is in use by another process");
    }

    [Fact]
    public async Task SqliteStorage_SavedVotes_AreLoadedUnderTheSameIdentity()
    {
        var directory = Path.Combine(_root, "votes");
        RegisterVotes votes;
        using (var storage = SqliteRegisterStorage.Open(directory))
        {
            Assert.Null(storage.Load());
            votes = RegisterVotes.Bootstrap(new RegisterPeer(storage.Node, "a:1"), "C", "name");
            await storage.SaveAsync(RegisterVotes.Empty(storage.Node), default);
            await storage.SaveAsync(votes, default);
        }

        using var again = SqliteRegisterStorage.Open(directory);
        Assert.Equal(votes.Node, again.Node);
        Assert.Equal(RegisterVotesCodec.Encode(votes), RegisterVotesCodec.Encode(again.Load()!));
    }

    [Fact]
    public async Task AddDoozer_ClusteringOfAnotherProviderByConfiguration_KeepsThatTableAndServes()
    {
        var (silo, gateway) = (TestPorts.Take(), TestPorts.Take());
        var builder = Builder(
        [
            ("Orleans:Clustering:ProviderType", "Development"),
            ("Orleans:ClusterId", "app"),
            ("Orleans:ServiceId", "app"),
        ]);
        builder.UseOrleans(orleans => orleans
            .ConfigureEndpoints(IPAddress.Loopback, silo, gateway)
            .Configure<DevelopmentClusterMembershipOptions>(options => options.PrimarySiloEndpoint = new IPEndPoint(IPAddress.Loopback, silo))
            .AddDoozer(options => options.InMemory = true));
        using var host = builder.Build();
        await host.StartAsync();

        Assert.IsNotType<DoozerMembershipTable>(host.Services.GetRequiredService<IMembershipTable>());
        Assert.Equal("app", host.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ClusterId);
        Assert.Null(host.Services.GetService<RegisterNode>());
        await RequireStoreAsync(host);
        await host.StopAsync();
    }

    [Fact]
    public async Task AddDoozer_LocalhostClusteringBeforeOrAfter_ComposesWithIt()
    {
        foreach (var storeFirst in new[] { true, false })
        {
            var (silo, gateway) = (TestPorts.Take(), TestPorts.Take());
            var builder = Builder([]);
            builder.UseOrleans(orleans =>
            {
                _ = storeFirst ? orleans.AddDoozer(options => options.InMemory = true).UseLocalhostClustering(silo, gateway)
                    : orleans.UseLocalhostClustering(silo, gateway).AddDoozer(options => options.InMemory = true);
            });
            using var host = builder.Build();
            await host.StartAsync();
            await RequireStoreAsync(host);
            await host.StopAsync();
        }
    }

    [Fact]
    public async Task AddDoozer_ClusteringByTheRegister_ComposesWithItToo()
    {
        var builder = Builder(Section($"127.0.0.1:{TestPorts.Take()}", ("Data", Path.Combine(_root, "register"))));
        builder.UseOrleans(orleans => orleans
            .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), TestPorts.Take())
            .AddDoozer(options => (options.DataDirectory, options.IsTemporary) = (Path.Combine(_root, "store"), true)));
        using var host = builder.Build();
        await host.StartAsync();

        Assert.IsType<DoozerMembershipTable>(host.Services.GetRequiredService<IMembershipTable>());
        await RequireStoreAsync(host);
        await host.StopAsync();
    }

    private static async Task RequireStoreAsync(IHost host)
    {
        var store = host.Services.GetRequiredService<Runtime.IStoreNodes>().Get("default");
        await Wait.UntilAsync(() => Task.FromResult(store.Leader == store.Self), "the node leads its store");
        var view = await store.ReadAsync(DoozerRead.Linearizable, default);
        Assert.True(view.Get("/ctl/name").Revision.IsFile);
    }

    private static async Task RequireRefusalAsync(Func<IHost> build, string expected)
    {
        // Orleans validates while the host is built or while it starts.
        var refusal = await Assert.ThrowsAsync<OrleansConfigurationException>(async () =>
        {
            using var host = build();
            await host.StartAsync();
        });
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
        Assert.Single(refusal.Message.Split('\n'));
    }

    private static (string Key, string? Value)[] Section(string listen, params (string Key, string? Value)[] more) =>
    [
        ("Orleans:Clustering:ProviderType", "Doozer"),
        ("Orleans:Clustering:Listen", listen),
        .. more.Select(pair => ($"Orleans:Clustering:{pair.Key}", pair.Value)),
    ];

    private static IHost Silo(params (string Key, string? Value)[] settings)
    {
        var builder = Builder(settings);
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), TestPorts.Take()));
        return builder.Build();
    }

    private static IHost Client(params (string Key, string? Value)[] section)
    {
        var builder = Builder(
        [
            ("Orleans:Clustering:ProviderType", "Doozer"),
            .. section.Select(pair => ($"Orleans:Clustering:{pair.Key}", pair.Value)),
        ]);
        builder.UseOrleansClient(_ => { });
        return builder.Build();
    }

    private static HostApplicationBuilder Builder(IEnumerable<(string Key, string? Value)> settings)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection(settings.ToDictionary(pair => pair.Key, pair => pair.Value));
        return builder;
    }
}
