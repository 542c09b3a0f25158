using System.Reflection.Emit;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Public overloads and default implementations that the tests of their features do not reach.</summary>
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

    /// <summary>An application's own <see cref="IDoozer"/> inherits this body. C# cannot call it past an override.</summary>
    [Fact]
    public async Task GetTime_DefaultImplementation_ReturnsTheStoresTime()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var method = new DynamicMethod("Default", typeof(Task<DateTimeOffset>), [typeof(IDoozer), typeof(CancellationToken)]);
        var code = method.GetILGenerator();
        code.Emit(OpCodes.Ldarg_0);
        code.Emit(OpCodes.Ldarg_1);
        code.Emit(OpCodes.Call, typeof(IDoozer).GetMethod(nameof(IDoozer.GetTimeAsync))!);
        code.Emit(OpCodes.Ret);
        var before = await cluster.Client.GetTimeAsync();

        var time = await (Task<DateTimeOffset>)method.Invoke(null, [cluster.Client, CancellationToken.None])!;

        Assert.InRange(time, before, await cluster.Client.GetTimeAsync());
    }
}
