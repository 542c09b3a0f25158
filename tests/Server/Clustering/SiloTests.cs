using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Clustering.Tests;

public interface IEchoGrain : IGrainWithIntegerKey
{
    Task<string> Echo(string text);
}

public sealed class EchoGrain : Grain, IEchoGrain
{
    public Task<string> Echo(string text) => Task.FromResult(text);
}

/// <summary>An application's silos and its client, clustered by configuration alone.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SiloTests : IAsyncLifetime
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-silos-").FullName;
    private readonly string[] _registers = [.. TestPorts.Take(3).Select(port => $"127.0.0.1:{port}")];
    private readonly IHost?[] _hosts = new IHost?[3];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var host in _hosts.OfType<IHost>())
        {
            using var hurry = new CancellationTokenSource(TimeSpan.FromMilliseconds(200));
            await host.StopAsync(hurry.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            host.Dispose();
        }

        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Cluster_ThreeSilosAndTheBootstrapNodeRestarts_StaysOneClusterThatClientsReach()
    {
        // The silos share one section except for Listen and Data. The first finds only itself in Attach.
        for (var index = 0; index < 3; index++)
        {
            await StartAsync(index);
        }

        await Wait.UntilAsync(() => Task.FromResult(Register(0).Acceptors.Count == 3), "all three silos are acceptors");
        using var client = Build(
            [("ConnectionString", $"doozer:?ca={_registers[1]}&ca={_registers[2]}")], builder => builder.UseOrleansClient(_ => { }));
        await client.StartAsync();
        for (var key = 0; key < 20; key++)
        {
            Assert.Equal("hello", await client.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>(key).Echo("hello"));
        }

        var before = (Register(0).Self, Register(0).ClusterId);
        await _hosts[0]!.StopAsync();
        _hosts[0]!.Dispose();
        Assert.Equal([SiloStatus.Dead], await StatusesAsync(before.Self.Value));

        await StartAsync(0);
        Assert.Equal(before, (Register(0).Self, Register(0).ClusterId));
        Assert.Equal([SiloStatus.Active, SiloStatus.Dead], await StatusesAsync(before.Self.Value));
        Assert.Equal(3, (await Register(0).ReadAsync()).Acceptors.Length);
    }

    private RegisterNode Register(int index) => _hosts[index]!.Services.GetRequiredService<RegisterNode>();

    /// <summary>Gets the statuses of a node's silos as another silo sees them, newest first.</summary>
    private async Task<SiloStatus[]> StatusesAsync(string node) =>
        [.. (await Register(1).ReadAsync()).Rows.Values.Where(row => row.SiloName == node)
            .OrderByDescending(row => SiloAddress.FromParsableString(row.Silo).Generation).Select(row => (SiloStatus)row.Status)];

    private async Task StartAsync(int index)
    {
        _hosts[index] = Build(
            [("Listen", _registers[index]), ("Attach", _registers[0]), ("Data", Path.Combine(_root, $"{index}"))],
            builder => builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, TestPorts.Take(), TestPorts.Take())));
        await _hosts[index]!.StartAsync();
    }

    private static IHost Build((string Key, string? Value)[] section, Action<HostApplicationBuilder> configure)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.Configuration.AddInMemoryCollection(
        [
            KeyValuePair.Create<string, string?>("Orleans:Clustering:ProviderType", "Doozer"),
            .. section.Select(pair => KeyValuePair.Create($"Orleans:Clustering:{pair.Key}", pair.Value)),
        ]);
        configure(builder);
        return builder.Build();
    }
}
