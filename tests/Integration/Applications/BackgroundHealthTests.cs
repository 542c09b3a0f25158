using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests that background work that does not happen degrades the health check, although the cluster is healthy.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class BackgroundHealthTests(OverTcp shared) : IClassFixture<OverTcp>
{
    private readonly string _name = SharedCluster.NewDirectory();
    private readonly HostApplicationBuilder _builder = Host.CreateEmptyApplicationBuilder(settings: null);

    [Fact]
    public async Task Settings_DisposedWithATemporaryProvider_WarnOnceAndDegradeTheCheck()
    {
        List<string> warnings = [];
        await shared.Client.CreateAsync($"{_name}/Limit", "1");
        _builder.Configuration.AddDoozer(shared.Client, _name, source => source.Report = warnings.Add);
        await using (var early = _builder.Services.BuildServiceProvider())
        {
            early.GetRequiredService<IConfiguration>();
        }

        using var host = await StartAsync();

        await Wait.UntilAsync(() => IsDegradedAsync(host, "the configuration was disposed"), "the check is degraded");
        await IsDegradedAsync(host, "");
        Assert.Contains("BuildServiceProvider", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leader_FailsInEachTerm_DegradesTheCheckUntilTheFailuresStop()
    {
        var time = new FakeTimeProvider();
        _builder.Services.AddSingleton<TimeProvider>(time).AddLeaderElectedService<Failing>(_name);
        using var host = await StartAsync();

        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return IsDegradedAsync(host, "most recently with IOException: no table");
            },
            "the check is degraded");

        await host.StopAsync();
        time.Advance(TimeSpan.FromMinutes(5));
        Assert.False(await IsDegradedAsync(host, "no table"));
    }

    private static async Task<bool> IsDegradedAsync(IHost host, string reason)
    {
        var entry = (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries.Single().Value;
        return entry.Status == HealthStatus.Degraded && entry.Description!.Contains(reason, StringComparison.Ordinal);
    }

    private async Task<IHost> StartAsync()
    {
        _builder.Services.AddSingleton(shared.Client).AddHealthChecks().AddDoozer();
        var host = _builder.Build();
        await host.StartAsync();
        return host;
    }

    private sealed class Failing : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => throw new IOException("no table");
    }
}
