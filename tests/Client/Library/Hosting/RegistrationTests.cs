using System.Reflection;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests which client an application resolves, and the error when there is none.</summary>
public sealed class RegistrationTests
{
    private static readonly string One = $"doozer:?ca=127.0.0.1:{TestPorts.Take()}";
    private static readonly string Other = $"doozer:?ca=127.0.0.1:{TestPorts.Take()}";
    private readonly ServiceCollection _services = [];

    [Fact]
    public void AddDoozerClient_Twice_LastCallWins()
    {
        _services.AddDoozerClient(One).AddDoozerClient(Other).AddDoozerMembership(One);
        _services.AddKeyedDoozerClient("key", One).AddKeyedDoozerClient("key", Other);

        using var provider = _services.BuildServiceProvider();

        Assert.Equal(Other, provider.GetRequiredService<ClientRegistration>().Uri);
        Assert.Equal(Other, provider.GetRequiredKeyedService<ClientRegistration>("key").Uri);
        Assert.Single(provider.GetServices<IDoozer>());
    }

    [Fact]
    public void AddDoozerClient_SeparateCluster_ChecksTheOrleansVersionOnce()
    {
        _services.AddDoozerClient(One).AddKeyedDoozerClient("key", Other);
        _services.BuildServiceProvider(new ServiceProviderOptions { ValidateOnBuild = true }).Dispose();

        using var provider = _services.AddLogging().BuildServiceProvider();

        Assert.IsType<OrleansVersionCheck>(Assert.Single(provider.GetServices<IConfigurationValidator>()));
    }

    [Fact]
    public void AddDoozerClient_AfterAFeatureRegistration_TakesEffect()
    {
        using var provider = _services.AddDoozerMembership(One).AddDoozerClient(Other).BuildServiceProvider();

        Assert.Equal(Other, provider.GetRequiredService<ClientRegistration>().Uri);
    }

    [Fact]
    public void AddDoozerClient_ApplicationRegisteredItsOwn_KeepsIt()
    {
        var own = new DoozerClient(FakeStore.Create().Grains);
        using var provider = _services.AddSingleton<IDoozer>(own).AddDoozerClient(One).BuildServiceProvider();

        Assert.Same(own, provider.GetRequiredService<IDoozer>());
    }

    [Fact]
    public async Task Provider_DisposedSynchronously_DisposesTheClient()
    {
        IDoozer doozer;
        using (var provider = _services.AddDoozerClient(One).BuildServiceProvider())
        {
            doozer = provider.GetRequiredService<IDoozer>();
        }

        await Assert.ThrowsAsync<ObjectDisposedException>(() => doozer.RevisionAsync());
    }

    [Fact]
    public void AddDoozerClient_WithoutAddressAndOrleansClient_FailsFastWithTheRemedy()
    {
        using var provider = _services.AddDoozerClient().BuildServiceProvider();

        var error = Assert.Throws<InvalidOperationException>(() => provider.GetRequiredService<IDoozer>());

        Assert.Contains("AddDoozerClient(\"doozer:?ca=host:8046\")", error.Message, StringComparison.Ordinal);
    }

    /// <summary>"Unable to resolve service for type IDoozer" does not name the missing call.</summary>
    [Fact]
    public async Task FeatureRegistration_WithoutAClient_NamesTheMissingCall()
    {
        await RequireAdviceAsync("AddScheduledJob", services => services.AddScheduledJob("report", "0 2 * * *", (_, _) => Task.CompletedTask));
        await RequireAdviceAsync("AddLeaderElectedService", services => services.AddLeaderElectedService<NoOpService>("report"));
        await RequireAdviceAsync("AnnounceDoozerEndpoint", services => services.AnnounceDoozerEndpoint("shop", new Uri("http://10.0.0.7")));
        await RequireAdviceAsync("AddDoozerEndpoints", services => services.AddDoozerEndpoints(), services => services.GetRequiredService<IServiceEndpointProviderFactory>());
        await RequireAdviceAsync("PersistKeysToDoozer", services => services.AddDataProtection().PersistKeysToDoozer("shop"), services => services.GetDataProtector("x").Protect([1]));
    }

    [Fact]
    public async Task Announce_WithoutAServerOrAnAddress_NamesTheServiceInTheRemedy()
    {
        await using var provider = new ServiceCollection().AddLogging()
            .AddSingleton(DispatchProxy.Create<IDoozer, KeyOutageTests.EmptyStore>())
            .AnnounceDoozerEndpoint("shop").BuildServiceProvider();
        var announcer = provider.GetServices<IHostedService>().OfType<EndpointAnnouncer>().Single();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => announcer.StartAsync(default));

        Assert.Contains("AnnounceDoozerEndpoint(\"shop\", ", error.Message, StringComparison.Ordinal);
    }

    /// <summary>Otherwise the worker would become leader, or run a job, for the duration of the build.</summary>
    [Fact]
    public void Worker_DuringOpenApiDocumentGeneration_IsSkipped()
    {
        Assert.Empty(_services.AddWorker(_ => new NoOpService(), "GetDocument.Insider"));
        Assert.Single(_services.AddWorker(_ => new NoOpService()), service => service.ServiceType == typeof(IHostedService));
    }

    private static async Task RequireAdviceAsync(string verb, Action<IServiceCollection> add, Action<IServiceProvider>? use = null)
    {
        // As under 'dotnet run', the Development environment validates all services before startup.
        var builder = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings { EnvironmentName = "Development" });
        add(builder.Services);
        using var host = builder.Build();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(async () =>
        {
            use?.Invoke(host.Services);
            await host.StartAsync();
        });

        Assert.StartsWith($"{verb} needs a client of the cluster", error.Message, StringComparison.Ordinal);
        Assert.Contains("AddDoozerClient(\"doozer:?ca=host:8046\")", error.Message, StringComparison.Ordinal);
    }

    private sealed class NoOpService : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
