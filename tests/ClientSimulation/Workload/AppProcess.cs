using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>An application process with a real client. A scenario gives it its activities.</summary>
internal sealed class AppProcess : IDisposable
{
    private readonly World _world;
    private readonly CancellationTokenSource _stop = new();
    private readonly List<Task> _finite = [];
    private readonly List<Task> _endless = [];
    private BackgroundService? _service;

    public AppProcess(World world, Machine machine, DoozerClientOptions options, BugInjector bugs)
    {
        (_world, Machine, Options, Bugs) = (world, machine, bugs.Apply(options), bugs);
        (options.Owner, options.Author, options.FrontDoors) = (machine.Name, machine.Name, world.Nodes.Length);
        world.Note($"{machine.Name} starts: lease {options.LeaseTime}, request timeout {options.RequestTimeout}");
        var pushes = world.PushesOverOrleans ? new OrleansPushes(world, machine, bugs) : null;
        Client = bugs.Apply(new DoozerClient(
            _ => new Transport(world, machine, bugs, pushes: pushes), options, new ClusterConnection(), machine,
            ownedResource: null, loggers: null));
    }

    public Machine Machine { get; }

    public DoozerClientOptions Options { get; }

    public BugInjector Bugs { get; }

    public DoozerClient Client { get; }

    public bool IsStopping { get; private set; }

    public CancellationToken Stopping => _stop.Token;

    public Task SleepAsync(TimeSpan time, CancellationToken cancellationToken) =>
        Task.WhenAny(Task.Delay(time, Machine, cancellationToken));

    /// <summary>Runs a hosted service until the process stops.</summary>
    public void Host(BackgroundService service)
    {
        _service = service;
        _ = service.StartAsync(default);
        _endless.Add(_world.GuardAsync(service.ExecuteTask!));
    }

    /// <summary>Repeats an action until the faults end or, if it is endless, until the process stops.</summary>
    public void Repeat(Func<Task> action, bool isEndless = false) =>
        (isEndless ? _endless : _finite).Add(_world.GuardAsync(LoopAsync(action, isEndless)));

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
        : _finite.TrueForAll(task => task.IsCompleted) ? null : $"a call of {Machine.Name} has not returned";

    public void Dispose()
    {
        _service?.Dispose();
        _stop.Dispose();
        Machine.Kill();
    }

    private async Task ShutDownAsync()
    {
        await Task.WhenAll([_stop.CancelAsync(), _service?.StopAsync(default) ?? Task.CompletedTask, .. _finite, .. _endless]);
        await Client.DisposeAsync();
        Dispose();
    }

    private async Task LoopAsync(Func<Task> action, bool isEndless)
    {
        while (!Stopping.IsCancellationRequested && (isEndless || _world.HealedAt is null))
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
