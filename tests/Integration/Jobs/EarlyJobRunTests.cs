using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests <c>RunJobAsync</c> while the job's own application is starting.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class EarlyJobRunTests(OverTcp shared) : IClassFixture<OverTcp>
{
    private readonly string _name = SharedCluster.NewDirectory();
    private int _runs;

    [Fact]
    public async Task Run_BeforeTheRegistration_WaitsOnlyForItsOwnJob()
    {
        var run = Task.CompletedTask;
        using var host = Build(TimeSpan.FromDays(1), async () =>
        {
            run = shared.Client.RunJobAsync(_name);
            var error = await Assert.ThrowsAnyAsync<DoozerException>(() => shared.Client.RunJobAsync(_name + "-typo"));
            Assert.Equal(DoozerErrorCode.NoEntry, error.Code);
        });

        await host.StartAsync().WaitAsync(TestTimes.Hang);

        await run.WaitAsync(TestTimes.Hang);
        Assert.Equal(1, _runs);
        await host.StopAsync();
    }

    [Fact]
    public async Task Run_AwaitedInStartAsync_NamesTheUnfinishedStart()
    {
        using var host = Build(TimeSpan.FromMilliseconds(50), () => shared.Client.RunJobAsync(_name));

        var error = await Assert.ThrowsAnyAsync<DoozerException>(() => host.StartAsync().WaitAsync(TestTimes.Hang));

        Assert.Equal(DoozerErrorCode.NoEntry, error.Code);
        Assert.Contains("has not finished starting", error.Message, StringComparison.Ordinal);
    }

    private IHost Build(TimeSpan timeout, Func<Task> start)
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddSingleton(shared.Client).Configure<DoozerClientOptions>(client => client.RequestTimeout = timeout)
            .AddHostedService(_ => new Starter(start))
            .AddScheduledJob(_name, "0 3 1 1 *", (_, _) => Task.FromResult(++_runs));
        return builder.Build();
    }

    private sealed class Starter(Func<Task> start) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
