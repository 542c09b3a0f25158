using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.ServiceDiscovery;
using Yarp.ReverseProxy;
using Yarp.ReverseProxy.Configuration;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Service discovery with instances that are unhealthy, gone or not loaded yet.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DiscoveryHealthTests
{
    [Fact]
    public async Task Announcement_WithdrawWhenUnhealthy_FollowsOnlyTheApplicationsOwnChecks()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var (status, runs) = (HealthStatus.Unhealthy, 0);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(cluster.Client).AnnounceDoozerEndpoint(
            "shop",
            new Uri("http://10.0.0.7"),
            options => (options.WithdrawWhenUnhealthy, options.HealthCheckInterval) = (true, TimeSpan.FromMilliseconds(10)));
        builder.Services.AddHealthChecks()
            .AddDoozer(timeout: TimeSpan.FromTicks(1))
            .AddCheck("database", () => new(status, $"run {Interlocked.Increment(ref runs)}"));
        using var host = builder.Build();
        await host.StartAsync();
        await cluster.UntilAsync(() => Volatile.Read(ref runs) > 3, "the checks did not run");
        Assert.False(IsAnnounced());

        foreach (var next in (HealthStatus[])[HealthStatus.Degraded, HealthStatus.Unhealthy, HealthStatus.Healthy])
        {
            status = next;
            await cluster.UntilAsync(() => IsAnnounced() == (next != HealthStatus.Unhealthy), $"discovery ignores {next}");
        }

        await host.StopAsync();
        Assert.False(IsAnnounced());

        bool IsAnnounced() => cluster.Node(0).Store.Current.Stat(ServiceFiles.DirectoryOf("shop")).Length > 0;
    }

    [Fact]
    public async Task HttpCall_ServiceHasNoInstance_NamesTheCause()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await using var services = new ServiceCollection().AddSingleton(cluster.Client).AddDoozerEndpoints()
            .ConfigureHttpClientDefaults(http => http.ConfigurePrimaryHttpMessageHandler(() => new UnknownHost()))
            .BuildServiceProvider();
        await services.GetRequiredService<KnownEndpoints>().EnsureLoadedAsync().WaitAsync(TestTimes.Hang);
        using var client = services.GetRequiredService<IHttpClientFactory>().CreateClient();

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => client.GetAsync(new Uri("http://shop/price")));

        Assert.Equal(HttpRequestError.NameResolutionError, error.HttpRequestError);
        Assert.Matches("No instance .*'shop'", error.Message);
    }

    /// <summary>YARP resolves its destinations before the host starts the silo through which the client calls.</summary>
    [Fact]
    public async Task Yarp_ClientUsesTheApplicationsOrleans_StartsAndThenFindsTheInstances()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.UseOrleans(silo =>
            silo.UseLocalhostClustering(TestPorts.Take(), gatewayPort: 0).AddDoozer(store => store.InMemory = true));
        builder.Services.AddDoozerClient().AddServiceDiscovery().AddDoozerEndpoints();
        var destinations = new Dictionary<string, DestinationConfig> { ["all"] = new() { Address = "http://shop" } };
        builder.Services.AddReverseProxy()
            .LoadFromMemory([], [new() { ClusterId = "shop", Destinations = destinations }])
            .AddServiceDiscoveryDestinationResolver();
        await using var proxy = builder.Build();
        proxy.MapReverseProxy();
        await proxy.StartAsync();

        await proxy.Services.GetRequiredService<IDoozer>().CreateAsync("/service/shop/one", "http://10.0.0.7:5000");

        var state = proxy.Services.GetRequiredService<IProxyStateLookup>();
        await Wait.UntilAsync(
            () => Task.FromResult(state.GetClusters().Single().Destinations.Values
                .Any(destination => destination.Model.Config.Address == "http://10.0.0.7:5000/")),
            "YARP has the instance");
        await proxy.StopAsync();
    }

    [Theory]
    [InlineData(true, 1)]
    [InlineData(false, 0)]
    public async Task Resolution_AddressesHaveAPath_WarnsOnceAndOnlyInAProxy(bool isProxy, int warnings)
    {
        await using var store = await (await TestCluster.Concurrent.Value).CreateStoreAsync();
        await store.Client.CreateAsync("/service/shop/one", "http://10.0.0.7:5000/api/");
        await store.Client.CreateAsync("/service/shop/two", "http://10.0.0.8:5000/api/");
        using var log = new LogLines();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddSingleton<ILoggerFactory>(log).AddSingleton(store.Client).AddServiceDiscovery().AddDoozerEndpoints();
        if (isProxy)
        {
            builder.Services.AddReverseProxy().AddServiceDiscoveryDestinationResolver();
        }

        await using var application = builder.Build();
        await application.Services.GetRequiredService<KnownEndpoints>().EnsureLoadedAsync().WaitAsync(TestTimes.Hang);

        await application.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://shop", default);

        Assert.Equal(warnings, log.All.Count(line => line.Contains("Address must end with /api/", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Announcement_ServerHasTwoHttpPorts_Warns()
    {
        await using var store = await (await TestCluster.Concurrent.Value).CreateStoreAsync();
        using var log = new LogLines();
        var builder = WebApplication.CreateSlimBuilder();
        builder.WebHost.UseUrls([.. TestPorts.Take(2).Select(port => $"http://127.0.0.1:{port}")]);
        builder.Services.AddSingleton<ILoggerFactory>(log).AddSingleton(store.Client).AnnounceDoozerEndpoint("shop");
        await using var application = builder.Build();

        await application.StartAsync();

        await log.UntilAsync(line => line.StartsWith("Calls to the service 'shop' may fail", StringComparison.Ordinal));
        await application.StopAsync();
    }

    private sealed class UnknownHost : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            throw new HttpRequestException(HttpRequestError.NameResolutionError, "Name or service not known (shop:80)");
    }
}
