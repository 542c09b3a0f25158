using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>An application process with a real client. It takes locks, leads, watches, writes and runs a scheduled job.</summary>
internal sealed class AppProcess : IDisposable
{
    private static readonly IServiceScopeFactory Scopes =
        new ServiceCollection().BuildServiceProvider().GetRequiredService<IServiceScopeFactory>();

    private readonly World _world;
    private readonly CancellationTokenSource _stop = new();
    private readonly JobService _jobs;
    private readonly Task _finite;
    private readonly Task _endless;

    public AppProcess(World world, string name, int version, string cron)
    {
        (_world, Version, Machine) = (world, version, new(world, name));
        var options = new DoozerClientOptions
        {
            Owner = name,
            Author = name,
            FrontDoors = 3,
            LeaseTime = TimeSpan.FromSeconds(world.Pick(4, 10, 10, 20)),
            RequestTimeout = TimeSpan.FromSeconds(world.Pick(2, 5, 15)),
            SilenceTimeout = TimeSpan.FromSeconds(world.Pick(0.6, 2, 2)),
            PageSize = world.Pick(2, 1000),
        };
        world.Note($"{name} starts: lease {options.LeaseTime}, request timeout {options.RequestTimeout}");
        Client = new(_ => new Transport(world, Machine), options, new ClusterConnection(), Machine, ownedResource: null, loggers: null);
        _jobs = new(
            Client, Scopes, [new("report", new(cron, "UTC"), null, RunJobAsync)], Options.Create(new ScheduledJobsOptions()),
            Options.Create(options), NullLogger<JobService>.Instance, clock: Machine);
        _ = _jobs.StartAsync(default);
        var (locks, watches) = (new LockUser(world, this), new WatchUser(world, this));
        _finite = Task.WhenAll(
            Repeat(locks.UseAsync), Repeat(locks.UseAsync), Repeat(watches.WriteAsync), Repeat(watches.GlanceAsync));
        _endless = Task.WhenAll(
            world.GuardAsync(_jobs.ExecuteTask!),
            Repeat(watches.FollowAsync, isEndless: true),
            world.Chance(0.6) ? Repeat(locks.LeadAsync, isEndless: true) : Task.CompletedTask);
    }

    public int Version { get; }

    public Machine Machine { get; }

    public DoozerClient Client { get; }

    public bool IsStopping { get; private set; }

    public CancellationToken Stopping => _stop.Token;

    public Task SleepAsync(TimeSpan time, CancellationToken cancellationToken) =>
        Task.WhenAny(Task.Delay(time, Machine, cancellationToken));

    public void Stop(bool isGraceful)
    {
        IsStopping = true;
        _world.Note($"{Machine.Name} {(isGraceful ? "stops" : "is killed")}");
        if (isGraceful)
        {
            Machine.Post(TimeSpan.Zero, () => _ = _world.GuardAsync(ShutDownAsync()));
        }
        else
        {
            Machine.Kill();
        }
    }

    public string? FindPending() => IsStopping ? $"{Machine.Name} has not been replaced"
        : _finite.IsCompleted ? null : $"a call of {Machine.Name} has not returned";

    public void Dispose()
    {
        _jobs.Dispose();
        _stop.Dispose();
        Machine.Kill();
    }

    private async Task ShutDownAsync()
    {
        await Task.WhenAll(_stop.CancelAsync(), _jobs.StopAsync(default), _finite, _endless);
        await Client.DisposeAsync();
        Dispose();
    }

    /// <summary>Repeats an action until the faults end or, if it is endless, until the process stops.</summary>
    private Task Repeat(Func<Task> action, bool isEndless = false)
    {
        return _world.GuardAsync(LoopAsync());

        async Task LoopAsync()
        {
            while (!Stopping.IsCancellationRequested && (isEndless || !_world.IsHealed))
            {
                try
                {
                    await SleepAsync(_world.Seconds(0.01, 2), Stopping);
                    await action();
                }
                catch (Exception exception) when (exception is DoozerUnavailableException or DoozerOutcomeUnknownException
                    || (exception is OperationCanceledException && Stopping.IsCancellationRequested))
                {
                    _world.Count("failed calls");
                }
            }
        }
    }

    private async Task RunJobAsync(ScheduledRun run, CancellationToken stopping)
    {
        _world.Note($"{Machine.Name} runs the job due at {run.Due:mm:ss}");
        await SleepAsync(_world.Seconds(0.01, _world.Pick(0.1, 3)), stopping);
        if (stopping.IsCancellationRequested)
        {
            // Many libraries report a cancellation with an exception type of their own.
            throw _world.Chance(0.5) ? new OperationCanceledException(stopping) : new IOException("the call was canceled");
        }

        _world.Jobs.Completed(run);
    }
}
