using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests an embedded silo in a host whose own services the application has extended.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class GuestTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-guest-").FullName;
    private string? _loggedName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Lifetime_DecoratedBeforeAndAfterUseOrleans_CallsEachDecoratorOnce()
    {
        List<string> calls = [];
        using var host = await StartAsync(
            replacesDamaged: true, services => Decorate(services, "inner", calls), services => Decorate(services, "outer", calls));

        await host.StopAsync();

        Assert.Equal(["outer", "inner"], calls);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Logger_ReadsTheSilosName_ReceivesTheNodeId(bool replacesDamaged)
    {
        using var host = await StartAsync(replacesDamaged, _ => { }, AddNamedLogger);

        Assert.Equal(host.Services.GetRequiredService<NodeIdentity>().Self.Value, _loggedName);
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Logger_ReadsTheSilosNameForEachEntryOrCategory_ReceivesTheNodeId(bool forEachCategory)
    {
        using var host = await StartAsync(replacesDamaged: true, _ => { }, services => services.AddSingleton<ILoggerProvider>(silo =>
        {
            var options = silo.GetRequiredService<IOptions<SiloOptions>>();
            return new NamingLogger(() => _loggedName = options.Value.SiloName, forEachCategory);
        }));

        Assert.Equal(host.Services.GetRequiredService<NodeIdentity>().Self.Value, _loggedName);
        await host.StopAsync();
    }

    [Theory]
    [InlineData("Address", "localhost")]
    [InlineData("Zone", "127.0.0.1")]
    public async Task Address_OptionsAreBoundAfterTheEndpoints_ChangesOnlyByItsOwnKey(string key, string published)
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(ports[0], gatewayPort: 0).AddDoozer(store => store.InMemory = true)
            .AddDoozerEndpoints(endpoints => endpoints.Listen = $"127.0.0.1:{ports[1]}"));
        var section = new ConfigurationBuilder().AddInMemoryCollection([new(key, $"localhost:{ports[1]}")]).Build();
        builder.Services.PostConfigure<DoozerOptions>(section.Bind);

        using var host = await StartAsync(builder);

        Assert.Equal($"{published}:{ports[1]}", host.Services.GetRequiredService<IStoreNodes>().Get("default").Status.Address);
        await host.StopAsync();
    }

    [Fact]
    public async Task WebUi_SiloHasAClusterId_ShowsItAndKeepsTheName()
    {
        var port = HostedSilo.TakePorts(1)[0];
        await using var silo = new HostedSilo(port, _root, []);
        silo.Set("Orleans:ClusterId", "Corner Shop");
        await silo.StartAsync();
        using var http = new HttpClient();

        var session = JsonNode.Parse(await http.GetStringAsync($"http://127.0.0.1:{port + NodePorts.WebOffset}/api/session"))!;

        Assert.Equal(("Corner Shop", "local"), ((string?)session["displayName"], (string?)session["clusterName"]));
    }

    [Fact]
    public async Task Logger_ReadsTheSilosNameWithTheIndividualCalls_LetsTheSiloPublishItsAddress()
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(ports[0], gatewayPort: 0).AddDoozer(store => store.InMemory = true)
            .AddDoozerEndpoints(endpoints => endpoints.Listen = $"127.0.0.1:{ports[1]}"));
        AddNamedLogger(builder.Services);

        using var host = await StartAsync(builder);

        Assert.Equal(host.Services.GetRequiredService<NodeIdentity>().Self.Value, _loggedName);
        Assert.Equal($"127.0.0.1:{ports[1]}", host.Services.GetRequiredService<IStoreNodes>().Get("default").Status.Address);
        await host.StopAsync();
    }

    private static async Task<IHost> StartAsync(HostApplicationBuilder builder)
    {
        var host = await Task.Run(builder.Build).WaitAsync(TestTimes.Hang);
        await Task.Run(() => host.StartAsync()).WaitAsync(TestTimes.Hang);
        return host;
    }

    private static void Decorate(IServiceCollection services, string name, List<string> calls)
    {
        var inner = services.Last(service => service.ServiceType == typeof(IHostLifetime));
        services.Remove(inner);
        services.AddSingleton<IHostLifetime>(silo => new Decorator(
            (IHostLifetime)(inner.ImplementationFactory?.Invoke(silo) ?? ActivatorUtilities.CreateInstance(silo, inner.ImplementationType!)),
            () => calls.Add(name)));
    }

    private Task<IHost> StartAsync(bool replacesDamaged, Action<IServiceCollection> before, Action<IServiceCollection> after)
    {
        var address = $"127.0.0.1:{HostedSilo.TakePorts(1)[0]}";
        var builder = Host.CreateEmptyApplicationBuilder(new()
        {
            Args =
            [
                $"--Orleans:Doozer:Address={address}", $"--Orleans:Doozer:Peers={address}",
                $"--Orleans:Doozer:DataDirectory={_root}/data", $"--Orleans:Doozer:ReplaceDamaged={replacesDamaged}",
                "--Orleans:Doozer:Temporary=true",
            ],
        });
        before(builder.Services);
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
        after(builder.Services);
        return StartAsync(builder);
    }

    private void AddNamedLogger(IServiceCollection services) => services.AddSingleton<ILoggerProvider>(silo =>
    {
        _loggedName = silo.GetRequiredService<IOptions<SiloOptions>>().Value.SiloName;
        return new LogLines();
    });

    private sealed class NamingLogger(Action readName, bool forEachCategory) : ILoggerProvider, ILogger
    {
        public ILogger CreateLogger(string categoryName)
        {
            if (forEachCategory)
            {
                readName();
            }

            return this;
        }

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            readName();

        public void Dispose()
        {
            // This logger holds nothing.
        }
    }

    private sealed class Decorator(IHostLifetime inner, Action onStart) : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken)
        {
            onStart();
            return inner.WaitForStartAsync(cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => inner.StopAsync(cancellationToken);
    }
}
