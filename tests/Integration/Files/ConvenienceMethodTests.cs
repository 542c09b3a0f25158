using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Public overloads that the tests of their features do not reach.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ConvenienceMethodTests
{
    [Fact]
    public async Task Announcement_WithOptionsAndNoAddress_AnnouncesTheServerAfterItsHealthCheck()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var check = new TaskCompletionSource();
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton(cluster.Client)
            .AnnounceDoozerEndpoint("shop", options => options.WithdrawWhenUnhealthy = true);
        builder.Services.AddHealthChecks().AddCheck("database", () =>
        {
            check.TrySetResult();
            return HealthCheckResult.Healthy();
        });
        await using var app = builder.Build();

        await app.StartAsync();

        var announced = await cluster.Client.FollowAsync("/service/shop/*").FirstAsync(state => state.Files.Count > 0)
            .AsTask().WaitAsync(TestTimes.Hang);
        Assert.Equal(new Uri(app.Urls.Single()), new Uri(announced.Files.Values.Single().Text));
        Assert.True(check.Task.IsCompleted, "the health check did not run");
        await app.StopAsync();
    }
}
