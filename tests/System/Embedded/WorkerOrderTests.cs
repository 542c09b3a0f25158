using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Doozer.SystemTests.Security;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Tests the graceful stop of workers that were registered before <c>UseOrleans</c>.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class WorkerOrderTests : IAsyncLifetime
{
    private const string Yearly = "0 3 1 1 *";
    private readonly ScratchDirectory _root = new();
    private readonly Progress _progress = new();
    private HostedSilo[] _silos = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await StopAsync();
        _root.Dispose();
    }

    [Fact]
    public async Task Stop_ThreeSilosTogether_LetsTheWorkersFinishFirst()
    {
        var ports = HostedSilo.TakePorts(3);

        // A waiting candidate leaves its queue in the background, or else with its lease, so each silo leads its own election.
        var elections = 0;
        await StartAsync(ports, services => services.AddSingleton(_progress)
            .AddLeaderElectedService<Leader>($"leader{++elections}")
            .AnnounceDoozerEndpoint("shop", new Uri("http://shop.invalid"))
            .AddScheduledJob("bill", Yearly, async (run, _) =>
            {
                _progress.Runs.SetResult();
                await Task.WhenAny(Task.Delay(Timeout.Infinite, LifecycleOf(run).Stopping.Token));
                await TallyOf(run.Services).AddAsync();
            }));
        await Wait.UntilAsync(() => Task.FromResult(_silos.All(silo => silo.Status.Voters.Count == 3)), "all silos vote");
        await StartJobAsync();
        await Wait.UntilAsync(() => Task.FromResult(_progress.Leaders.Count == 3), "each silo leads");

        await StopAsync();

        await StartAsync(ports, _ => { });
        var doozer = _silos[0].Doozer;
        Assert.Empty(await doozer.WalkAsync($"{LeaseId.Directory}/*").ToListAsync());
        Assert.Equal(2, await TallyOf(_silos[0].Services).ReadAsync());
        var job = await Programs.RunAsync(Programs.Doozer, ["jobs", "show", "bill"], uri: _silos[0].Uri);
        Assert.Contains("succeeded", job.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_JobOutlastsItsShareOfTheTimeout_StopsTheSiloGracefullyAndReportsTheRun()
    {
        await StartAsync(HostedSilo.TakePorts(1), services => services.AddScheduledJob("bill", Yearly, (run, _) =>
        {
            _progress.Runs.SetResult();
            return LifecycleOf(run).Stopped.WaitAsync(CancellationToken.None);
        }));
        await StartJobAsync();
        var silo = _silos[0];

        await StopWithAShortShareAsync(silo);

        Assert.True(silo.HasWarned("still runs"));
        Assert.True(silo.HasWarned("completion was not recorded"));
        Assert.False(silo.HasWarned("cannot stop gracefully"));
    }

    [Fact]
    public async Task Stop_ServiceOutlastsItsShareOfTheTimeout_KeepsTheHostsDeadline()
    {
        await StartAsync(
            HostedSilo.TakePorts(1), services => services.AddSingleton(_progress).AddLeaderElectedService<Flusher>("a"));
        await _progress.Leads.Task.WaitAsync(TestTimes.Hang);

        await StopWithAShortShareAsync(_silos[0]);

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

    private static ITallyGrain TallyOf(IServiceProvider silo) =>
        silo.GetRequiredService<IGrainFactory>().GetGrain<ITallyGrain>("stops", typeof(CallTallyGrain).FullName);

    private async Task StartJobAsync()
    {
        using var waiting = new CancellationTokenSource();
        var result = _silos[0].Doozer.RunJobAsync("bill", waiting.Token);
        await _progress.Runs.Task.WaitAsync(TestTimes.Hang);
        await waiting.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => result);
    }

    private Task StartAsync(int[] ports, Action<IServiceCollection> before)
    {
        _silos = [.. ports.Select(port => new HostedSilo(port, _root.Below($"{port}"), ports, before: before))];
        return Task.WhenAll(_silos.Select(silo => silo.StartAsync()));
    }

    private Task StopAsync() => Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));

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
        public ConcurrentBag<Leader> Leaders { get; } = [];

        public bool HasFlushed { get; set; }

        public TaskCompletionSource Runs { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Leads { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class Leader(Progress progress, IServiceProvider silo) : IHostedService
    {
        private bool _isFirst;

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _isFirst = progress.Leads.TrySetResult();
            progress.Leaders.Add(this);
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => _isFirst ? TallyOf(silo).AddAsync() : Task.CompletedTask;
    }
}
