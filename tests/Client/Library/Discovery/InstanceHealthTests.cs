using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

public sealed class InstanceHealthTests
{
    [Fact]
    public async Task Check_HangsOnce_PassesInTheNextRound()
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

        Assert.Null(await health.FindFailureAsync(default).WaitAsync(TestTimes.Hang));

        Task<HealthCheckResult> CheckAsync() =>
            started.TrySetResult() ? result.Task : Task.FromResult(HealthCheckResult.Healthy());
    }
}
