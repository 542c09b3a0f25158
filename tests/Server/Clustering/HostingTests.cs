using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class HostingTests
{
    [Fact]
    public async Task Silo_WithoutSettings_IsRejectedWithEveryError()
    {
        var builder = Builder();
        builder.UseOrleans(silo => silo.UseDoozerClustering(_ => { }));

        var refusal = await StartAsync(builder);

        Assert.Contains("Self is not set", refusal.Message, StringComparison.Ordinal);
        Assert.Contains("ListenEndpoint is not set", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("nonsense", "it must start with doozer:?")]
    [InlineData("doozer:?ca=a:60000", "port 60000 + 15000 is not a valid port")]
    public void Client_InvalidUri_IsRejectedWithAMessage(string uri, string expected)
    {
        var refusal = Assert.Throws<OrleansConfigurationException>(
            () => Builder().UseOrleansClient(client => client.UseDoozerClustering(uri)));

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Silo_OfAnApplication_TakesNodeAndClusterNamesAndKeepsOrleansTimeouts()
    {
        var builder = Builder();
        builder.UseOrleans(silo => silo.UseDoozerClustering(options =>
        {
            options.Self = NodeId.Parse("NODE");
            options.ClusterName = "east";
            options.ListenEndpoint = new IPEndPoint(IPAddress.Loopback, 0);
        }));
        using var host = builder.Build();

        T Get<T>() where T : class => host.Services.GetRequiredService<IOptions<T>>().Value;
        Assert.Equal("NODE", Get<SiloOptions>().SiloName);
        Assert.Equal("east", Get<ClusterOptions>().ClusterId);
        var membership = Get<ClusterMembershipOptions>();
        Assert.Equal(new ClusterMembershipOptions().ProbeTimeout, membership.ProbeTimeout);
        Assert.True(membership.IAmAliveTablePublishTimeout * membership.NumMissedTableIAmAliveLimit < TimeSpan.FromSeconds(10));
    }

    [Fact]
    public async Task Silo_OnACallerOwnedRegister_CanRestartWhileTheRegisterRuns()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        for (var life = 1; life <= 2; life++)
        {
            var builder = Builder();
            builder.UseOrleans(silo => silo
                .UseDoozerClustering(cluster.Nodes[0])
                .ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), 0));
            using var host = builder.Build();
            await host.StartAsync();
            var rows = (await cluster.Nodes[0].ReadAsync()).Rows.Values;
            Assert.Equal(life, rows.Count());
            Assert.Single(rows, row => row.Status == (int)SiloStatus.Active);
            await host.StopAsync();
        }

        Assert.All((await cluster.Nodes[0].ReadAsync()).Rows.Values, row => Assert.Equal((int)SiloStatus.Dead, row.Status));
    }

    [Theory]
    [InlineData("store", true)]
    [InlineData("endpoints without a port", true)]
    [InlineData("insecure endpoints", false)]
    [InlineData("secret passed", false)]
    [InlineData("no store", false)]
    public async Task Silo_HasASecretInItsEnvironment_IsRefusedIfItsStoreStaysOpen(string situation, bool isRefused)
    {
        var ports = TestPorts.Take(3);
        var secret = ClusterSecret.Create();
        var builder = Builder();
        builder.Services.Configure<DoozerClusteringOptions>(
            options => options.EnvironmentCredentials = new() { Secret = secret });
        builder.UseOrleans(silo =>
        {
            silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
                .UseDoozerClustering($"127.0.0.1:{ports[2]}", [], directory: null, situation == "secret passed" ? secret : null);
            if (situation != "no store")
            {
                silo.AddDoozer(store => store.InMemory = true);
            }

            if (situation.Contains("endpoints", StringComparison.Ordinal))
            {
                silo.AddDoozerEndpoints(endpoints => endpoints.Insecure = situation == "insecure endpoints");
            }
        });
        using var host = builder.Build();

        if (isRefused)
        {
            var refusal = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync());
            Assert.Contains("DOOZER_SECRET", refusal.Message, StringComparison.Ordinal);
            return;
        }

        // The register never adopts the variable, because TLS would separate the silo from its peers.
        Assert.Equal(situation == "secret passed", host.Services.GetRequiredService<RegisterNode>().Identity is not null);
    }

    private static HostApplicationBuilder Builder()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        return builder;
    }

    private static async Task<Exception> StartAsync(HostApplicationBuilder builder)
    {
        // Orleans validates while the host is built or while it starts.
        return await Assert.ThrowsAsync<OrleansConfigurationException>(async () =>
        {
            using var host = builder.Build();
            await host.StartAsync();
        });
    }
}
