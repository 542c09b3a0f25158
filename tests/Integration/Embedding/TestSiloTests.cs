using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;
using Orleans.Doozer.TestingHost;
using Orleans.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Embedding;

public sealed class TestSiloTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Cluster_ApplicationClockIsStopped_ServesAndHasSmallCaches()
    {
        var stopped = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var cluster = await TestCluster.StartAsync(3, options => options.ConfigureSilo = silo =>
            silo.Services.AddSingleton<TimeProvider>(stopped).UseTimeProviderForBackgroundAreas(TimeProvider.System));

        Assert.True((await cluster.ClientOf(1).CreateAsync("/a", "1").WaitAsync(TestTimes.Hang)).IsFile);
        Assert.Same(stopped, cluster.GetService<TimeProvider>(1));
        Assert.Equal(10_000, cluster.GetService<IOptions<GrainDirectoryOptions>>(1).Value.CacheSize);
    }

    [Fact]
    public async Task Call_ApplicationClockIsStopped_StillTimesOut()
    {
        using var host = ApplicationSilo.Build(silo => silo.Services.AddSingleton<TimeProvider>(new FakeTimeProvider())
            .AddDoozerClient(client => client.RequestTimeout = TimeSpan.FromMilliseconds(100)));

        await Assert.ThrowsAsync<DoozerUnavailableException>(
            () => host.Services.GetRequiredService<IDoozer>().GetAsync("/a").WaitAsync(TestTimes.Hang));
    }

    [Fact]
    public void RunningTime_ProcessWasPaused_CountsOneSecondOfThePause()
    {
        var time = new FakeTimeProvider();
        using var running = new RunningTime(time);
        for (var step = 0; step < 20; step++)
        {
            time.Advance(TimeSpan.FromMilliseconds(250));
        }

        time.Advance(TimeSpan.FromMinutes(10));

        Assert.Equal(TimeSpan.FromSeconds(6), running.Sample());
    }
}
