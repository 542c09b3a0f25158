using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Node;
using Orleans.TestingHost;

namespace Orleans.Doozer.TestingHost;

/// <content>The configuration of the silos and of the Orleans client.</content>
public sealed partial class DoozerTestCluster
{
    /// <summary>The Orleans cluster's ID. Clients expect the default name of a doozerd cluster.</summary>
    internal const string Name = "local";

    // Orleans numbers all silos, and the nodes use their indexes.
    private const int FirstRoutingSilo = 10_000;
    private readonly ConcurrentDictionary<int, LoopbackPort> _gateways = [];

    private void ConfigureSilo(InProcessTestSiloSpecificOptions silo, ISiloBuilder builder)
    {
        // Before a silo exists, the test cluster exposes only its name: Silo_0, Silo_1 and so on.
        var number = silo.SiloName.AsSpan(silo.SiloName.IndexOf('_', StringComparison.Ordinal) + 1);
        var index = int.Parse(number, CultureInfo.InvariantCulture);
        TestSilo.Configure(builder);
        if (index < FirstRoutingSilo)
        {
            silo.GatewayPort = OpenGateway(index);
            ConfigureNode(index, builder);
        }

        AddLog(builder.Services);
        Options.ConfigureSilo?.Invoke(builder);
        if (!builder.Services.Any(service => service.ServiceType == typeof(IDoozer) && !service.IsKeyedService))
        {
            builder.Services.AddDoozerClient();
        }
    }

    private void ConfigureNode(int index, ISiloBuilder builder)
    {
        builder.AddDoozer(options =>
        {
            options.InMemory = _root is null;
            options.DataDirectory = _root is null ? null : Path.Combine(_root, $"node-{index}");
            options.IsTemporary = true;
            options.Address = DefaultStore.Ports.AddressOf(index);
            Options.ConfigureNode?.Invoke(index, options);
        });

        // Only the stores see the clock jump. Orleans' membership and activation collection must not.
        builder.Services
            .Replace(ServiceDescriptor.Singleton(provider => NodeServices.Create(
                provider, DefaultStore.Replicas.Clock.Over(DoozerClock.Of(provider)))))
            .AddSingleton(provider => new FaultFilter(this, provider.GetRequiredService<NodeIdentity>()))
            .AddSingleton<IIncomingGrainCallFilter>(provider => provider.GetRequiredService<FaultFilter>())
            .AddSingleton<IOutgoingGrainCallFilter>(provider => provider.GetRequiredService<FaultFilter>());
    }

    private int OpenGateway(int index)
    {
        CloseGateway(index);
        var port = LoopbackPort.Open(ClientPortSet.FirstPort, IPEndPoint.MaxPort, 0)[0];
        _gateways[index] = port;
        port.Start(
            (client, closed) => OrleansPorts.ServeGatewayAsync(_nodes[index], client, closed),
            DefaultStore.Replicas.Loggers.CreateLogger<DoozerTestCluster>());
        return port.Number;
    }

    private void CloseGateway(int index)
    {
        if (_gateways.TryRemove(index, out var port))
        {
            port.Dispose();
        }
    }

    private void ConfigureClient(IClientBuilder builder)
    {
        // A restarted silo has a new port, and Orleans looks for new gateways once a minute by default.
        builder.Configure<GatewayOptions>(options => options.GatewayListRefreshPeriod = TimeSpan.FromMilliseconds(250));
        builder.UseDoozer(options => Options.ConfigureDoozerClient?.Invoke(options));
        builder.Services.AddSingleton<GatewayCountChangedHandler>((_, gateways) =>
        {
            foreach (var store in _stores.Values)
            {
                store.OnGatewayCountChanged(gateways);
            }
        });
        AddLog(builder.Services);
        Options.ConfigureClient?.Invoke(builder);
    }

    private void AddLog(IServiceCollection services)
    {
        if (Options.Log is not null)
        {
            services.AddLogging(logging => logging.AddProvider(DefaultStore.LoggerProvider)
                .AddFilter<TestLog>("Polly", LogLevel.Warning)
                .AddFilter<TestLog>("Microsoft", LogLevel.Warning)
                .AddFilter<TestLog>("Orleans", LogLevel.Warning)
                .AddFilter<TestLog>("Orleans.Doozer", LogLevel.Information));
        }
    }
}
