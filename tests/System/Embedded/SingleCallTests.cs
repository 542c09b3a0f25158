using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Embedded;
using Orleans.Doozer.Security;
using Orleans.Metadata;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests silos that call <c>UseEmbeddedDoozer</c>.</summary>
public sealed class SingleCallTests : IDisposable
{
    private const string Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642";
    private static readonly GrainId Cart = GrainId.Parse("cart/1");
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-single-call-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Providers_RegisteredEarlier_AreKept()
    {
        var services = CreateBuilder([], silo => silo.AddMemoryGrainStorageAsDefault().UseInMemoryReminderService()).Services;

        var storages = services.Where(service => service.ServiceType == typeof(IGrainStorage) && service.IsKeyedService);
        Assert.Equal(["Default", "PubSubStore"], storages.Select(service => $"{service.ServiceKey}"));
        var reminders = Assert.Single(services, service => service.ServiceType == typeof(IReminderTable));
        Assert.NotEqual(typeof(DoozerProviderExtensions).Module, reminders.ImplementationFactory?.Method.Module);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Start_RegistersPortIsBusy_NamesTheSettingThatMovesIt()
    {
        var port = HostedSilo.TakePorts(1)[0];
        await TestPorts.UntilFreeAsync(HostedSilo.PortsOf(port));
        using var other = new System.Net.Sockets.TcpListener(IPAddress.Loopback, port + Protocol.Wire.NodePorts.RegisterOffset);
        other.Start();
        using var silo = CreateBuilder([$"DataDirectory={_root}", $"Address=127.0.0.1:{port}"]).Build();

        var error = await Assert.ThrowsAsync<Clustering.RegisterConfigurationException>(() => silo.StartAsync().WaitAsync(TestTimes.Hang));

        Assert.Contains("Orleans:Doozer:Address", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Membership_RegisteredEarlier_IsAnError()
    {
        var error = Assert.Throws<OrleansConfigurationException>(() => CreateBuilder([], silo => silo.UseLocalhostClustering()));

        Assert.Contains("has another membership provider", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Membership_RegisteredLater_IsAnError()
    {
        var builder = CreateBuilder([$"DataDirectory={_root}"]);
        builder.UseOrleans(silo => silo.UseLocalhostClustering());
        await using var services = builder.Services.BuildServiceProvider();

        var error = Assert.Throws<OrleansConfigurationException>(FindValidator(services).ValidateConfiguration);

        Assert.Contains("has another membership provider", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Endpoints_ChangedLater_AreAnError(bool listensOnAnyAddress)
    {
        var builder = CreateBuilder([$"DataDirectory={_root}"]);
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, 11111, 30000, listensOnAnyAddress));
        await using var services = builder.Services.BuildServiceProvider();

        var error = Assert.Throws<OrleansConfigurationException>(FindValidator(services).ValidateConfiguration);

        Assert.Contains("use the setting Address", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Endpoints_OnlyIfSetEarlier_AreReplacedWithAWarning(bool areSet)
    {
        using var log = new LogLines();
        var builder = CreateBuilder(
            [$"DataDirectory={_root}"], areSet ? silo => silo.ConfigureEndpoints(IPAddress.Loopback, 11112, 30001) : null);
        await using var services = builder.Services.AddSingleton<ILoggerProvider>(log).BuildServiceProvider();

        FindValidator(services).ValidateConfiguration();

        Assert.Equal(areSet ? 1 : 0, log.Of(typeof(SiloEndpoints).FullName!).Count());
    }

    [Theory]
    [InlineData("doozer.store")]
    [InlineData("store", "GrainPrefix=false")]
    public async Task GrainTypes_UnlessTurnedOff_HaveThePrefix(string expected, params string[] settings)
    {
        await using var services = CreateBuilder([$"DataDirectory={_root}", .. settings]).Services.BuildServiceProvider();
        var grain = typeof(DoozerOptions).Assembly.GetTypes().Single(type => type.Name == "StoreGrain");

        Assert.Equal(expected, services.GetRequiredService<GrainTypeResolver>().GetGrainType(grain).ToString());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task StorageAndRoutingSilo_WithASecret_ShareTheirDataAndEncryptEveryPort()
    {
        var ports = TestPorts.Take(2, 5_000, 10_000, 15_000, 20_000);
        var peer = $"127.0.0.1:{ports[0]}";
        using var storage = CreateBuilder([$"Address={peer}", $"DataDirectory={_root}", $"Secret={Secret}"]).Build();
        using var routing = CreateBuilder([$"Address=127.0.0.1:{ports[1]}", $"Peers={peer}", $"Secret={Secret}"]).Build();
        await storage.StartAsync().WaitAsync(TestTimes.Hang);
        await routing.StartAsync().WaitAsync(TestTimes.Hang);

        await WriteStateAsync(routing, "Default");
        await WriteStateAsync(routing, "PubSubStore");
        await routing.Services.GetRequiredService<IReminderTable>().UpsertRow(
            new() { GrainId = Cart, ReminderName = "expire", StartAt = DateTime.UtcNow.AddDays(1), Period = TimeSpan.FromDays(1) });

        var doozer = storage.Services.GetRequiredService<IDoozer>();
        Assert.Equal(2, await doozer.WalkAsync("/grain/*/*/*/*").CountAsync());
        Assert.Equal(1, await doozer.WalkAsync("/reminder/**/expire").CountAsync());
        Assert.Equal(1, await doozer.WalkAsync("/ctl/node/*/addr").CountAsync());
        await WaitUntilReadyAsync(storage);
        await WaitUntilReadyAsync(routing);
        int[] orleansPorts = [.. ports.SelectMany(port => new[] { port + 10_000, port + 15_000, port + 20_000 })];
        await Task.WhenAll(orleansPorts.Append(ports[0]).Select(RequireClusterCertificateAsync));
        await routing.StopAsync();
        await storage.StopAsync();
    }

    private static HostApplicationBuilder CreateBuilder(string[] settings, Action<ISiloBuilder>? before = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([.. settings.Select(setting => $"Orleans:Doozer:{setting}")]);
        builder.Configuration["Orleans:Doozer:Temporary"] = "true";
        builder.UseOrleans(silo =>
        {
            before?.Invoke(silo);
            silo.UseEmbeddedDoozer()
                .Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang)
                .Configure<ConnectionOptions>(connections => connections.OpenConnectionTimeout = TestTimes.Hang);
        });
        return builder;
    }

    private static StartupCheck.Validator FindValidator(IServiceProvider services) =>
        services.GetServices<IConfigurationValidator>().OfType<StartupCheck.Validator>().Single();

    private static Task WriteStateAsync(IHost silo, string storage) =>
        silo.Services.GetRequiredKeyedService<IGrainStorage>(storage).WriteStateAsync("cart", Cart, new GrainState<string>("tea"));

    private static Task<TimeSpan> WaitUntilReadyAsync(IHost silo) => Wait.UntilAsync(
        async () =>
        {
            var checks = silo.Services.GetRequiredService<HealthCheckService>();
            var report = await checks.CheckHealthAsync(check => check.Tags.Contains("ready"));
            return report.Entries["doozer-ready"].Status != HealthStatus.Unhealthy;
        },
        "the silo is ready");

    private static async Task RequireClusterCertificateAsync(int port)
    {
        using var connection = new System.Net.Sockets.TcpClient();
        await connection.ConnectAsync(IPAddress.Loopback, port);
        await using var tls = new System.Net.Security.SslStream(connection.GetStream());
        await tls.AuthenticateAsClientAsync(ClusterIdentity.FromSecret(Secret).ForClient("doozer")).WaitAsync(TestTimes.Hang);
        Assert.True(tls.IsMutuallyAuthenticated, $"port {port} did not ask for the secret");
    }
}
