using System.Collections;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Integration.Tests.Embedding;

/// <summary>Tests what Doozer changes in its host. The embedding guide lists the same changes.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class HostChangeTests
{
    [Theory]
    [InlineData("routing", """
        filter:outgoing service:IConfigurationValidator service:IGrainDirectoryResolver service:IHostedService
        service:ISiloLifecycleSubject
        """)]
    [InlineData("storage", """
        filter:incoming filter:outgoing grain:acceptor grain:directory grain:doozer.heartbeat grain:keystore grain:store
        grain:watch option:GrainTypeOptions.Classes option:SiloConnectionOptions option:SiloOptions.SiloName
        service:IActivationWorkingSetObserver service:IConfigurationValidator service:IGrainDirectoryResolver
        service:IGrainPropertiesProvider service:IGrainReferenceActivatorProvider service:IHostedService
        service:ILifecycleParticipant`1 service:ISiloLifecycleSubject service:SiloLifecycleSubject
        """)]
    [InlineData("clustering", """
        option:ClusterMembershipOptions.EvictWhenMaxJoinAttemptTimeExceeded
        option:ClusterMembershipOptions.IAmAliveTablePublishTimeout option:ClusterMembershipOptions.MaxJoinAttemptTime
        option:ClusterMembershipOptions.NumMissedTableIAmAliveLimit option:ClusterMembershipOptions.TableRefreshTimeout
        option:ClusterOptions.ClusterId option:ConnectionOptions.ConnectionRetryDelay option:SiloConnectionOptions
        option:SiloOptions.SiloName service:IConfigurationValidator service:ILifecycleParticipant`1 service:ILocalSiloDetails
        service:IMembershipTable service:ISiloLifecycleSubject
        """)]
    public void Silo_WithAndWithoutDoozer_DiffersOnlyAsListed(string role, string listed)
    {
        var ports = TestPorts.Take(2);
        var plain = Describe(ports, WithoutRuntimePackage);

        var changed = Describe(ports, silo =>
        {
            silo.AddRole(role);
            if (role == "clustering")
            {
                WithoutRuntimePackage(silo);
            }
        });

        var differences = plain.Keys.Union(changed.Keys.Where(key => !key.StartsWith("service:", StringComparison.Ordinal)))
            .Where(key => plain.GetValueOrDefault(key) != changed.GetValueOrDefault(key));
        var actual = string.Join(' ', differences.Order(StringComparer.Ordinal));
        Assert.True(listed.ReplaceLineEndings(" ") == actual, $"Update this list and the embedding guide: {actual}");

        static void WithoutRuntimePackage(ISiloBuilder silo) => silo.Services.PostConfigure<GrainTypeOptions>(
            types => types.Classes.RemoveWhere(type => type.Assembly == typeof(NodeFault).Assembly));
    }

    [Fact]
    public async Task Start_ApplicationSetValuesThatDoozerReplaces_LogsEachOnce()
    {
        using var log = new LogLines();
        using var host = ApplicationSilo.Build(
            silo => silo.Configure<SiloOptions>(options => options.SiloName = "shop-1")
                .Configure<ClusterOptions>(options => options.ClusterId = "shop")
                .AddRole("clustering").AddRole("storage"),
            log);

        await host.StartAsync();
        await host.StopAsync();

        Assert.Collection(
            log.Of(typeof(HostSettings).FullName!).Order(StringComparer.Ordinal),
            line => Assert.Contains("ClusterId 'shop' with 'local'", line, StringComparison.Ordinal),
            line => Assert.Contains("SiloName 'shop-1'", line, StringComparison.Ordinal));
    }

    [Fact]
    public void Validate_ApplicationSetNothing_LogsNoReplacement()
    {
        using var log = new LogLines();
        using var host = ApplicationSilo.Build(silo => silo.AddRole("storage"), log);
        _ = host.Services.GetRequiredService<ILocalSiloDetails>();

        host.Services.GetServices<IConfigurationValidator>().ToList().ForEach(validator => validator.ValidateConfiguration());

        Assert.Empty(log.Of(typeof(HostSettings).FullName!));
    }

    [Theory]
    [InlineData("storage", true, false)]
    [InlineData("storage", false, false)]
    [InlineData("routing", true, false)]
    [InlineData("routing", false, false)]
    [InlineData("clustering", false, false)]
    [InlineData("clustering", true, true)]
    public async Task KubernetesAgent_InEitherOrder_RunsOnlyIfSilosHavePodNames(string role, bool isDoozerFirst, bool runs)
    {
        using var api = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
        api.Start();
        Action<ISiloBuilder> doozer = silo => silo.AddRole(role);
        Action<ISiloBuilder> kubernetes = silo => silo.UseKubernetesHosting(hosting => hosting.PostConfigure(options =>
        {
            options.GetClientConfiguration = () => new() { Host = $"http://{api.LocalEndpoint}" };

            // The package otherwise reads these from the environment, which concurrent tests share.
            foreach (var name in new[] { "Namespace", "PodName" })
            {
                options.GetType().GetRuntimeProperties().Single(property => property.Name == name).SetValue(options, "shop");
            }
        }));
        using var log = new LogLines();
        using var host = ApplicationSilo.Build(isDoozerFirst ? doozer + kubernetes : kubernetes + doozer, log);
        if (runs)
        {
            // The agent would wait for the API server, so this silo is not started.
            Assert.IsType<SiloLifecycleSubject>(host.Services.GetRequiredService<ISiloLifecycleSubject>());
            return;
        }

        await host.StartAsync().WaitAsync(TestTimes.Hang);
        await host.StopAsync();

        Assert.Single(log.Of(typeof(KubernetesAgentFilter).FullName!));
        Assert.False(api.Pending());
    }

    [Fact]
    public void NodeFault_InAnApplication_StopsItWithAFailureCode()
    {
        using var host = ApplicationSilo.Build(silo => silo.AddRole("storage"));
        try
        {
            host.Services.GetRequiredService<NodeFault>().Report(new IOException("the disk has failed"));

            Assert.Equal(2, Environment.ExitCode);
            Assert.True(host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.IsCancellationRequested);
        }
        finally
        {
            Environment.ExitCode = 0;
        }
    }

    [Fact]
    public async Task Join_WithoutTheSecretOfTheSilos_NamesTheArgument()
    {
        var registers = Array.ConvertAll(TestPorts.Take(2), port => $"127.0.0.1:{port}");
        using var first = ApplicationSilo.Build(silo => silo.UseDoozerClustering(registers[0], [], null, ClusterSecret.Create()));
        await first.StartAsync();
        using var log = new LogLines();
        using var second = ApplicationSilo.Build(silo => silo.UseDoozerClustering(registers[1], registers, null), log);
        using var client = new HostBuilder().UseOrleansClient(orleans => orleans.UseDoozerClustering(registers[..1])).Build();
        using var stop = new CancellationTokenSource();

        var refusal = await Assert.ThrowsAsync<OrleansConfigurationException>(
            client.Services.GetRequiredService<Messaging.IGatewayListProvider>().GetGateways);
        var joining = second.StartAsync(stop.Token);

        Assert.Contains("'identity:'", refusal.Message, StringComparison.Ordinal);
        await log.UntilAsync(line => line.Contains("it requires credentials; give every silo", StringComparison.Ordinal));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<Exception>(() => joining);
        await first.StopAsync();
    }

    /// <summary>Describes the registrations of each service, the values of Orleans' options, and the grain types.</summary>
    private static Dictionary<string, string> Describe(int[] ports, Action<ISiloBuilder> configure)
    {
        IServiceCollection services = null!;
        using var host = ApplicationSilo.Build(
            silo =>
            {
                services = silo.Services;
                configure(silo.Configure<SiloOptions>(options => options.SiloName = "shop-1"));
            },
            ports: ports);
        var facts = services.Where(service => service.ServiceType.Namespace != typeof(Options).Namespace)
            .GroupBy(service => $"service:{service.ServiceType.Name}{service.ServiceKey}")
            .ToDictionary(group => group.Key, group => string.Join(',', group));
        var optionTypes = new[] { typeof(SiloOptions), typeof(ClusterOptions), typeof(HostOptions) }
            .SelectMany(type => type.Assembly.GetExportedTypes())
            .Where(type => type.Name.EndsWith("Options", StringComparison.Ordinal) && type.GetConstructor([]) is not null);
        foreach (var type in optionTypes)
        {
            var options = ((IOptions<object>)host.Services.GetRequiredService(typeof(IOptions<>).MakeGenericType(type))).Value;
            foreach (var property in type.GetProperties())
            {
                var value = property.GetValue(options);
                facts[$"option:{type.Name}.{property.Name}"] =
                    value is IEnumerable items ? string.Join(',', items.Cast<object>()) : $"{value}";
            }
        }

        // These options hold only callbacks.
        facts["option:SiloConnectionOptions"] = $"{host.Services.GetServices<IConfigureOptions<SiloConnectionOptions>>().Count()}";
        facts["filter:incoming"] = string.Join(',', host.Services.GetServices<IIncomingGrainCallFilter>());
        facts["filter:outgoing"] = string.Join(',', host.Services.GetServices<IOutgoingGrainCallFilter>());
        foreach (var (type, grain) in host.Services.GetRequiredService<IClusterManifestProvider>().LocalGrainManifest.Grains)
        {
            facts[$"grain:{type}"] = string.Join(',', grain.Properties);
        }

        return facts;
    }
}
