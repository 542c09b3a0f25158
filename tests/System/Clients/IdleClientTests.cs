using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests;

/// <summary>A developer restarts a node that has no disk. Only the application's own calls bind its client to the old store.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class IdleClientTests : IAsyncLifetime, IDisposable
{
    private readonly LogLines _log = new();
    private readonly DoozerdProcess _node;

    public IdleClientTests()
    {
        var port = TestPorts.TakeForDoozerd(1)[0];
        _node = new("127.0.0.1", port, ["-l", $"127.0.0.1:{port}", "-w", "false", "--memory"]);
    }

    public async Task InitializeAsync()
    {
        await _node.StartAsync();

        // The revisions of the next store must not pass for a continuation of these.
        await using var writer = DoozerClient.Connect(_node.Uri, new() { SinglePort = true });
        for (var i = 0; i < 50; i++)
        {
            await writer.SetAsync("/old", "", Revision.Clobber);
        }
    }

    public Task DisposeAsync() => _node.DisposeAsync().AsTask();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silo_HasOnlyCheckedForAnUnfinishedCopy_AcceptsTheRestartedNode(bool usesTcp)
    {
        var builder = CreateBuilder(usesTcp);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(TestPorts.Take(), gatewayPort: 0).AddDoozerGrainStorageAsDefault());
        using var host = builder.Build();
        await host.StartAsync();
        await _log.UntilAsync(line => line.Contains("no marker", StringComparison.Ordinal));

        Assert.Null(await RestartAndReadAsync(host));
        await host.StopAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Client_AfterAHealthCheck_RejectsTheRestartedNodeOnlyIfTheApplicationHasRead(bool hasRead)
    {
        var builder = CreateBuilder(usesTcp: true);
        builder.Services.AddHealthChecks().AddDoozer(timeout: TestTimes.Hang);
        using var host = builder.Build();
        var report = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Healthy, report.Status);
        if (hasRead)
        {
            await host.Services.GetRequiredService<IDoozer>().GetAsync("/old");
        }

        var failure = await RestartAndReadAsync(host);

        Assert.Equal(hasRead, failure is not null);
    }

    private HostApplicationBuilder CreateBuilder(bool usesTcp)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(_log).SetMinimumLevel(LogLevel.None).AddFilter("Orleans.Doozer", LogLevel.Debug);
        builder.Services.AddDoozerClient(_node.Uri, client =>
        {
            client.SinglePort = usesTcp;
            client.RequestTimeout = TestTimes.Hang;
        });
        return builder;
    }

    private async Task<Exception?> RestartAndReadAsync(IHost host)
    {
        await _node.KillAsync();
        await _node.StartAsync();
        return await Record.ExceptionAsync(() => host.Services.GetRequiredService<IDoozer>().GetAsync("/old"));
    }
}
