using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Integration.Tests.Grains;
using Orleans.Metadata;

namespace Orleans.Doozer.Integration.Tests.Embedding;

[Trait(Tier.Name, Tier.Ci)]
public sealed class GrainPrefixTests
{
    [Theory]
    [InlineData("store")]
    [InlineData("directory")]
    [InlineData("watch")]
    [InlineData("keystore")]
    [InlineData("acceptor")]
    public async Task StorageSilo_ApplicationHasTheNameWithoutThePrefix_NamesTheRemedy(string name)
    {
        using var host = ApplicationSilo.Build(silo => TakeName(silo, name).AddRole("storage"));

        AssertCollision(await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync()));
    }

    [Fact]
    public void Prefix_WithoutAddDoozer_RenamesEveryGrainOfThePackage()
    {
        using var host = ApplicationSilo.Build(silo => TakeName(silo, "store").UseDoozerGrainPrefix());

        var own = host.Services.GetRequiredService<IClusterManifestProvider>().LocalGrainManifest.Grains
            .Where(grain => GrainNames.FindApplicationClass(grain.Value) is null).Select(grain => $"{grain.Key}");

        Assert.Equal(
            ["doozer.acceptor", "doozer.directory", "doozer.heartbeat", "doozer.keystore", "doozer.store", "doozer.watch"],
            own.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Cluster_SwitchesDuringAFullStop_KeepsItsDataAndFreesTheName()
    {
        Action<ISiloBuilder>? configure = null;
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.OnDisk = true;
            options.ConfigureSilo = silo => configure?.Invoke(silo);
        });
        var written = await cluster.Client.CreateAsync("/shop/a", "1");

        configure = silo => TakeName(silo, "store").UseDoozerGrainPrefix();
        await cluster.RestartNodeAsync(0);
        configure = silo => TakeName(silo, "store");
        var routing = await cluster.AddRoutingSiloAsync();

        foreach (var silo in new[] { cluster.Node(0).Services, routing.ServiceProvider })
        {
            var grains = silo.GetRequiredService<IGrainFactory>();
            await grains.GetGrain<IScriptedGrain>($"{Guid.NewGuid()}").RunAsync(
                async Task (ScriptedGrain grain) => Assert.Equal("1", (await grain.Doozer.Client.GetAsync("/shop/a"))?.Text));
            Assert.Single((await grains.GetGrain<IDirectoryGrain>("/shop").Walk(DoozerRead.Linearizable, null)).Entries);
            var change = await silo.GetRequiredService<IDoozer>().WaitAsync("/shop/*", written).WaitAsync(TestTimes.Hang);
            Assert.Equal("/shop/a", change.Path);
        }
    }

    [Fact]
    public async Task Start_ConflictsWithARunningStorageSilo_FailsWithTheRemedy()
    {
        var ports = TestPorts.Take(2);
        using var first = ApplicationSilo.Build(silo => silo.AddRole("storage"), ports: ports);
        await first.StartAsync();

        AssertCollision(await JoinAsync(silo => TakeName(silo, "store").AddRole("routing")));
        var disagreement = await JoinAsync(silo => silo.UseDoozerGrainPrefix());

        Assert.Contains("on all storage silos or on none", disagreement.Message, StringComparison.Ordinal);
        await first.StopAsync();

        async Task<Exception> JoinAsync(Func<ISiloBuilder, ISiloBuilder> configure)
        {
            using var log = new LogLines();
            using var host = ApplicationSilo.Build(
                silo => configure(silo).ConfigureServices(GrainNameMonitor.AddTo)
                    .Configure<DevelopmentClusterMembershipOptions>(
                        table => table.PrimarySiloEndpoint = new(IPAddress.Loopback, ports[0]))
                    .AddStartupTask(async (provider, _) =>
                    {
                        await log.UntilAsync(line => line.Contains("GrainPrefix()", StringComparison.Ordinal));
                        if (provider.GetService<StoreStartup>() is { } startup)
                        {
                            await Assert.ThrowsAsync<OrleansConfigurationException>(
                                () => startup.Ended.WaitAsync(TestTimes.Hang, CancellationToken.None));
                        }
                    }),
                log);
            var failure = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());
            await host.StopAsync();
            return failure;
        }
    }

    private static void AssertCollision(Exception failure) =>
        Assert.Matches($@"{typeof(ScriptedGrain)} has the grain type .* UseDoozerGrainPrefix\(\)", failure.Message);

    private static ISiloBuilder TakeName(ISiloBuilder silo, string name) =>
        silo.ConfigureServices(services => services.AddSingleton<IGrainTypeProvider>(new Namesake(name)));

    private sealed class Namesake(string name) : IGrainTypeProvider
    {
        public bool TryGetGrainType(Type type, out GrainType grainType)
        {
            grainType = GrainType.Create(name);
            return type == typeof(ScriptedGrain);
        }
    }
}
