using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests options that keep their last valid value.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class LastValidOptionsTests(OverOrleans shared) : IClassFixture<OverOrleans>
{
    [Theory]
    [InlineData("5O", "'Shop:Limit'")]
    [InlineData("500", "'Limit'")]
    public async Task Change_IsInvalid_KeepsTheLastValueAndDegradesUntilCorrected(string value, string key)
    {
        using var log = new LogLines();
        using var host = Build("50", log);
        await host.StartAsync();

        Change(host, value);

        await log.UntilAsync(line => line.Contains(key, StringComparison.Ordinal));
        Assert.Equal((50, 50, HealthStatus.Degraded), await ReadAsync(host));
        Change(host, "60");
        Assert.Equal((60, 60, HealthStatus.Healthy), await ReadAsync(host));
        await host.StopAsync();
    }

    [Fact]
    public async Task Start_WithoutAValidValue_Fails()
    {
        using var log = new LogLines();
        using var host = Build("500", log);

        await Assert.ThrowsAsync<OptionsValidationException>(() => host.StartAsync());
    }

    private IHost Build(string limit, LogLines log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection([new("Shop:Limit", limit)]);
        builder.Services.AddSingleton<ILoggerFactory>(log).AddSingleton(shared.Client);
        builder.Services.AddHealthChecks().AddDoozer(timeout: TestTimes.Hang);
        builder.Services.AddOptions<ShopOptions>().BindConfiguration("Shop").KeepLastValid().ValidateDataAnnotations();
        return builder.Build();
    }

    private static void Change(IHost host, string limit)
    {
        var configuration = (IConfigurationRoot)host.Services.GetRequiredService<IConfiguration>();
        configuration["Shop:Limit"] = limit;
        configuration.Reload();
    }

    private static async Task<(int Monitor, int Snapshot, HealthStatus Health)> ReadAsync(IHost host)
    {
        using var scope = host.Services.CreateScope();
        var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        return (
            host.Services.GetRequiredService<IOptionsMonitor<ShopOptions>>().CurrentValue.Limit,
            scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<ShopOptions>>().Value.Limit,
            health.Status);
    }

    private sealed class ShopOptions
    {
        [Range(1, 100)]
        public int Limit { get; set; }
    }
}
