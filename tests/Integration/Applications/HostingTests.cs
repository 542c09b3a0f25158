using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Primitives;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Integration.Tests;

public sealed class HostingTests
{
    [Fact]
    public async Task StoreRow_OrleansDeletesDefunctSilos_IsKept()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var table = cluster.GetService<IMembershipTable>(0);

        await table.CleanupDefunctSiloEntriesAsync(DateTimeOffset.UtcNow.AddYears(1), default);

        Assert.Contains((await table.ReadAllAsync(default)).Members, member => member.Item1.SiloName == "doozer:default");
    }

    /// <summary>Silos that create in-memory stores in different orders would wait for each other.</summary>
    [Fact]
    public async Task Start_StoresListedInAnyOrder_CreatesThemInOrdinalOrder()
    {
        string[] others = ["f", "e", "d", "c", "b", "a"];
        await using var cluster = await TestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => Array.ForEach(others, node.Stores.Add));

        var table = await cluster.GetService<IMembershipTable>(0).ReadAllAsync(default);

        var rows = table.Members.Select(member => member.Item1).Where(row => row.RoleName == "doozer");
        Assert.Equal(
            others.Order().Prepend("default").Select(store => $"doozer:{store}"),
            rows.OrderBy(row => row.SiloAddress.Generation).Select(row => row.SiloName));
    }

    [Fact]
    public async Task HostedServices_StoppedAfterTheHostWasDisposed_DoNotThrow()
    {
        var provider = new ServiceCollection().AddLogging().AddDoozerClient().BuildServiceProvider();
        var services = provider.GetServices<IHostedService>().ToList();
        await provider.DisposeAsync();

        Assert.NotEmpty(services);
        await Assert.AllAsync(services, service => service.StopAsync(default));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task AddDoozerClient_InASiloAndForTwoStores_RegistersSeparateClients()
    {
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.ConfigureNode = (_, node) => node.Stores.Add("other");
            options.ConfigureSilo = silo => silo.Services.AddDoozerClient();
        });
        var inSilo = cluster.GetService<IDoozer>(0);
        var otherInSilo = cluster.GetService<IGrainFactory>(0).GetDoozer("other");
        var otherOutside = cluster.ClusterClient.GetDoozer("other");
        Assert.Equal(("default", "other", "other"), (inSilo.Store, otherInSilo.Store, otherOutside.Store));
        await otherInSilo.CreateAsync("/f", Bytes.Of("x"));
        Assert.Equal("x", (await otherOutside.GetAsync("/f")).Text());
        Assert.Null(await inSilo.GetAsync("/f"));
        Assert.Null(await cluster.Client.GetAsync("/f"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Store_RequestedAfterItsNodeClosedIt_IsUnavailableRatherThanUnknown()
    {
        OpenStores stores;
        await using (var cluster = await TestCluster.StartAsync(1))
        {
            stores = cluster.GetService<OpenStores>(0);
        }

        Assert.Throws<DoozerUnavailableException>(() => stores.GetHost("default"));
        Assert.Equal(DoozerErrorCode.Other, Assert.Throws<DoozerException>(() => stores.GetHost("other")).Code);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task AddDoozer_InvalidOption_NamesItAndDoesNotStart()
    {
        var error = await Assert.ThrowsAnyAsync<Exception>(
            () => TestCluster.StartAsync(1, options => options.ConfigureNode = (_, node) => node.History = 0));
        Assert.Contains("History must be at least 1", error.ToString(), StringComparison.Ordinal);
    }

    /// <summary>
    /// Two silos with the same address would take over each other's votes. Also, a second silo would not find the store if the
    /// first one lost its disk.
    /// </summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task AddDoozer_OnlyADirectoryIsGiven_UsesTheSiloAddressAndWarnsAboutMembership()
    {
        var port = TestPorts.Take();
        using var log = new LogLines();
        var directory = Directory.CreateTempSubdirectory("doozer-test-");
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddSingleton<ILoggerFactory>(log);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(port, TestPorts.Take())
            .AddDoozer(node => (node.DataDirectory, node.IsTemporary) = (directory.FullName, true)));
        builder.Services.AddDoozerClient();
        using var host = builder.Build();
        await host.StartAsync();

        var nodes = await host.Services.GetRequiredService<IDoozer>().WalkAsync("/ctl/node/*/addr").ToListAsync();

        Assert.Equal($"127.0.0.1:{port}", Assert.Single(nodes).Text);
        Assert.Single(log.Of(typeof(OpenStores).FullName!),
            line => line.Contains("in the memory of one silo (UseLocalhostClustering)", StringComparison.Ordinal));
        await host.StopAsync();
        directory.Delete(recursive: true);
    }

    /// <summary>Startup and the settings would wait for each other.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Settings_ReadThroughASiloThatIsNotStarted_ReportTheCauseOrLoadLaterIfOptional()
    {
        var reports = new List<string>();
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(
            silo => silo.UseLocalhostClustering(TestPorts.Take(), TestPorts.Take()).AddDoozer(node => node.InMemory = true));
        builder.Services.AddDoozerClient();
        using var host = builder.Build();
        var doozer = host.Services.GetRequiredService<IDoozer>();

        var error = Assert.Throws<InvalidOperationException>(new ConfigurationBuilder().AddDoozer(doozer, "/config").Build);
        using var settings = (ConfigurationRoot)new ConfigurationBuilder()
            .AddDoozer(doozer, "/config", source => (source.Optional, source.Report) = (true, reports.Add)).Build();
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var listening = ChangeToken.OnChange(
            settings.GetReloadToken, () => _ = settings["a"] == "1" && changed.TrySetResult());
        await host.StartAsync();
        await doozer.SetAsync("/config/a", "1", Revision.Clobber);

        await changed.Task.WaitAsync(TestTimes.Hang);
        Assert.Matches(@"host is not started.* Add .*'await app\.StartAsync\(\)'", error.Message);
        Assert.Empty(reports);
        await host.StopAsync();
    }

    /// <summary>The host validates all services at the start, in the Development environment.</summary>
    [Fact]
    public void AddDoozerClient_InASiloWhoseServicesAreValidated_IsComplete()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.UseOrleans(silo => silo.UseLocalhostClustering().AddDoozer(node => node.InMemory = true));
        builder.Services.AddDoozerClient();
        builder.ConfigureContainer(new DefaultServiceProviderFactory(new() { ValidateOnBuild = true, ValidateScopes = true }));

        using var host = builder.Build();

        Assert.NotNull(host.Services.GetRequiredService<IDoozer>());
    }
}
