using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests clients with default options that reach only a forwarded client port.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class PortMappingTests : IAsyncLifetime
{
    private const string Notice = "uses the TCP transport";
    private readonly int _port = TestPorts.TakeForDoozerd(1)[0];
    private ThrottledProxy _proxy = null!;

    private string Uri => $"doozer:?ca=127.0.0.1:{_port}";

    public async Task InitializeAsync()
    {
        var cluster = await TestCluster.Concurrent.Value;
        _proxy = new(_port, DoozerUri.Parse(cluster.ConnectionString).Addresses[0].Port, int.MaxValue);
    }

    public async Task DisposeAsync() => await _proxy.DisposeAsync();

    [Fact]
    public async Task Client_ReachesNoRegister_UsesTcpAndLogsThatOnce()
    {
        using var log = new LogLines();
        await using var client = DoozerClient.Connect(Uri, new() { RequestTimeout = TestTimes.Hang }, log);

        await using var held = await client.AcquireLockAsync(SharedCluster.NewDirectory());

        Assert.Single(log.Of(typeof(DoozerClient).FullName!), line => line.Contains(Notice, StringComparison.Ordinal));
        await Assert.ThrowsAsync<NotSupportedException>(() => client.GetGrainFactoryAsync());
    }

    [Fact]
    public async Task Settings_ReachNoRegister_LoadAndReportThatOnce()
    {
        List<string> reports = [];
        var directory = SharedCluster.NewDirectory();
        await (await TestCluster.Concurrent.Value).Client.CreateAsync($"{directory}/Limit", "5");

        using var settings = (ConfigurationRoot)new ConfigurationBuilder()
            .AddDoozer(Uri, directory, source => source.Report = reports.Add).Build();

        Assert.Equal("5", settings["Limit"]);
        Assert.Single(reports, line => line.Contains(Notice, StringComparison.Ordinal));
    }
}
