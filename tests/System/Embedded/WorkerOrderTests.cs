using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests the warnings about workers above <c>UseOrleans</c>. <see cref="Stops.StopTable"/> has their stops.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WorkerOrderTests : IAsyncLifetime
{
    private const string Yearly = "0 3 1 1 *";
    private readonly ScratchDirectory _root = new();
    private readonly Progress _progress = new();
    private HostedSilo? _silo;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_silo is not null)
        {
            await _silo.DisposeAsync();
        }

        _root.Dispose();
    }

    [Fact]
    public async Task Start_ServiceBetweenAnElectedOneAndOrleans_WarnsWithBothNames()
    {
        await StartAsync(services => services.AddLeaderElectedService<Sender>("a").AddHostedService<Collector>());

        await Wait.UntilAsync(
            () => _silo!.Warnings.Any(line => line.StartsWith(nameof(Sender), StringComparison.Ordinal)), "the silo warns");

        Assert.True(_silo!.HasWarned(nameof(Collector)));
    }

    [Fact]
    public async Task Stop_JobOutlastsItsShareOfTheTimeout_StopsTheSiloGracefullyAndReportsTheRun()
    {
        await StartAsync(services => services.AddScheduledJob("bill", Yearly, (run, _) =>
        {
            _progress.Runs.SetResult();
            return LifecycleOf(run).Stopped.WaitAsync(CancellationToken.None);
        }));
        await StartJobAsync();
        var silo = _silo!;

        await StopWithAShortShareAsync(silo);

        Assert.True(silo.HasWarned("still runs"));
        Assert.True(silo.HasWarned("completion was not recorded"));
        Assert.False(silo.HasWarned("cannot stop gracefully"));
    }

    [Fact]
    public async Task Stop_ServiceOutlastsItsShareOfTheTimeout_KeepsTheHostsDeadline()
    {
        await StartAsync(services => services.AddSingleton(_progress).AddLeaderElectedService<Flusher>("a"));
        await _progress.Leads.Task.WaitAsync(TestTimes.Hang);

        await StopWithAShortShareAsync(_silo!);

        Assert.True(_progress.HasFlushed);
    }

    private static async Task StopWithAShortShareAsync(HostedSilo silo)
    {
        // The host has started its own timer by then, so a busy machine cannot make that expire.
        var options = silo.Services.GetRequiredService<IOptions<HostOptions>>().Value;
        silo.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping
            .Register(() => options.ShutdownTimeout = TimeSpan.FromMilliseconds(100));
        await silo.StopAsync();
    }

    private static IServiceLifecycle LifecycleOf(ScheduledRun run) => run.Services.GetRequiredService<IServiceLifecycle>();

    private async Task StartJobAsync()
    {
        using var waiting = new CancellationTokenSource();
        var result = _silo!.Doozer.RunJobAsync("bill", waiting.Token);
        await _progress.Runs.Task.WaitAsync(TestTimes.Hang);
        await waiting.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => result);
    }

    private Task StartAsync(Action<IServiceCollection> before)
    {
        var ports = HostedSilo.TakePorts(1);
        _silo = new(ports[0], _root.Below("data"), ports, before: before);
        return _silo.StartAsync();
    }

    private sealed class Flusher(Progress progress, IServiceLifecycle silo) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.FromResult(progress.Leads.TrySetResult());

        public async Task StopAsync(CancellationToken cancellationToken)
        {
            await silo.Stopped.WaitAsync(cancellationToken);
            progress.HasFlushed = true;
        }
    }

    private sealed class Progress
    {
        public bool HasFlushed { get; set; }

        public TaskCompletionSource Runs { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Leads { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private class Collector : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }

    private sealed class Sender : Collector;
}
