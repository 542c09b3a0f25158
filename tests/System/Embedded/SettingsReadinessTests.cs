using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.SystemTests.Embedded;

[Trait(Tier.Name, Tier.Ci)]
public sealed class SettingsReadinessTests
{
    private const string Password = "/config/shop/Password";

    private readonly string _address = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";

    [Fact]
    public async Task Silo_SettingsCannotLoad_IsUnhealthyUntilTheyHaveLoadedOnce()
    {
        using var scratch = new ScratchDirectory();
        using (var first = Build(scratch, out _))
        {
            await first.StartAsync();
            await WriteUndecryptableAsync(first);
            await first.StopAsync();
        }

        using var silo = Build(scratch, out var configuration);
        var doozer = silo.Services.GetRequiredService<IDoozer>();
        configuration.AddDoozer(doozer, "/config/shop", source => source.Optional = true);
        await silo.StartAsync();

        await Wait.UntilAsync(
            async () => (await CheckAsync(silo)).All(check => check.Description?.Contains(Password) == true),
            "the checks name the setting");
        Assert.Equal([HealthStatus.Unhealthy, HealthStatus.Unhealthy], (await CheckAsync(silo)).Select(check => check.Status));

        await doozer.SetAsync(Password, "plain", Revision.Clobber);
        await Wait.UntilAsync(
            async () => (await CheckAsync(silo)).All(check => check.Status == HealthStatus.Healthy), "the settings have loaded");

        await WriteUndecryptableAsync(silo);
        await Wait.UntilAsync(
            async () => (await CheckAsync(silo)).Min(check => check.Status) == HealthStatus.Degraded, "the settings are stale");
        await silo.StopAsync();
    }

    [Fact]
    public async Task Silo_OptionalSettingsOfAnotherClusterAreMissing_IsOnlyDegraded()
    {
        using var scratch = new ScratchDirectory();
        using var silo = Build(scratch, out var configuration);
        configuration.AddDoozer($"doozer:?ca=127.0.0.1:{TestPorts.Take()}", "/config/flags", source =>
        {
            source.Optional = true;
            source.Timeout = TimeSpan.FromMilliseconds(1);
        });
        await silo.StartAsync();

        Assert.Equal(HealthStatus.Degraded, (await CheckAsync(silo)).Min(check => check.Status));
        await silo.StopAsync();
    }

    private static async Task WriteUndecryptableAsync(IHost silo) =>
        await silo.Services.GetRequiredService<IDoozer>().SetAsync(Password, "doozer:jwe:damaged", Revision.Clobber);

    private static async Task<HealthReportEntry[]> CheckAsync(IHost silo)
    {
        var report = await silo.Services.GetRequiredService<HealthCheckService>()
            .CheckHealthAsync(check => check.Tags.Contains("ready") && check.Name != "doozer-ready");
        return [.. report.Entries.Values];
    }

    private IHost Build(ScratchDirectory scratch, out ConfigurationManager configuration)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        configuration = builder.Configuration;
        configuration.AddInMemoryCollection(
            [new("Orleans:Doozer:Address", _address), new("Orleans:Doozer:DataDirectory", scratch.Below("data"))]);
        builder.UseOrleans(silo => silo.UseEmbeddedDoozer());
        builder.Services.Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang);
        builder.Services.AddHealthChecks().AddDoozer(failure: HealthStatus.Degraded, tags: ["ready"]);
        return builder.Build();
    }
}
