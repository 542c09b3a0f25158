using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

public sealed class InstanceHealthTests
{
    [Fact]
    public async Task Check_OutlastsItsTimeout_RunsAgainOnlyAfterItReturns()
    {
        var time = new FakeTimeProvider();
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var result = new TaskCompletionSource<HealthCheckResult>();
        await using var services = new ServiceCollection().AddLogging().AddHealthChecks()
            .AddAsyncCheck("slow", CheckAsync).Services.BuildServiceProvider();
        var health = new InstanceHealth(services, new(), time);
        var first = health.FindFailureAsync(default);
        await started.Task.WaitAsync(TestTimes.Hang);
        time.Advance(TimeSpan.FromSeconds(30));
        Assert.NotNull(await first);

        var second = health.FindFailureAsync(default);

        // Another instance's complete run gives a second copy the time to finish.
        Assert.Null(await new InstanceHealth(services, new(), time).FindFailureAsync(default));
        Assert.False(second.IsCompleted);
        result.SetResult(HealthCheckResult.Unhealthy());
        Assert.Null(await second.WaitAsync(TestTimes.Hang));

        Task<HealthCheckResult> CheckAsync() =>
            started.TrySetResult() ? result.Task : Task.FromResult(HealthCheckResult.Healthy());
    }
}
