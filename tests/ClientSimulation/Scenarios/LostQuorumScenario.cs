using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Three instances announce a service, and the cluster loses its quorum for longer than their leases. One instance is killed in
/// the outage. Discovery must drop that one, and never the others.
/// </summary>
internal sealed class LostQuorumScenario(World world) : Scenario
{
    private const string Service = "shop";
    private static readonly Uri[] Live = [new("http://10.0.0.1"), new("http://10.0.0.2")];
    private static readonly Uri Doomed = new("http://10.0.0.3");

    private Uri[] _discovered = [];
    private bool _isOutageStarted;

    public override int[] Histories => [1000];

    public override void Start()
    {
        Array.ForEach(Live, address => Announce(address));
        var doomed = Announce(Doomed);
        var caller = world.Launch(new());
        caller.Repeat(() => DiscoverAsync(caller), isEndless: true);
        world.Scheduler.After(world.Seconds(8, 11), () =>
        {
            _isOutageStarted = true;
            Check();
            var outage = world.Seconds(9, 40);
            LoseQuorum(outage);
            world.Scheduler.After(outage / 2, () => doomed.Stop(isGraceful: false));
            world.Scheduler.After(outage, world.Heal);
        });
    }

    public override string? FindPending() => _discovered.Contains(Doomed) ? "a killed instance is still discovered" : null;

    public override void Verify()
    {
        var written = world.Log.Changes.Where(change => change.Path.StartsWith(ServiceFiles.Root, StringComparison.Ordinal));
        if (written.Count(change => change.Kind == DoozerEventKind.Delete) != 1)
        {
            world.Fail(nameof(Scenario), "the file of a live instance was deleted");
        }
    }

    private AppProcess Announce(Uri address)
    {
        var process = world.Launch(new());
        var registration =
            new EndpointRegistration(Service, process.Client, process.Options, process.Machine, NullLogger.Instance);
        process.Repeat(() => registration.KeepAsync([address], process.Stopping), isEndless: true);
        return process;
    }

    private async Task DiscoverAsync(AppProcess process)
    {
        using var known = new KnownEndpoints(process.Client, NullLogger<KnownEndpoints>.Instance, process.Machine);
        while (true)
        {
            var (addresses, token) = await known.ReadAsync(Service, process.Stopping);
            _discovered = [.. addresses];
            Check();
            var changed = new TaskCompletionSource();
            using var registration = token.RegisterChangeCallback(_ => changed.TrySetResult(), null);
            await changed.Task.WaitAsync(process.Stopping);
        }
    }

    private void Check()
    {
        if (_isOutageStarted && Live.Except(_discovered).FirstOrDefault() is { } missing)
        {
            world.Fail(nameof(Scenario), $"the live instance {missing} is not discovered");
        }
    }

    private void LoseQuorum(TimeSpan outage)
    {
        var survivor = world.Pick<Node>(world.Nodes);
        var fault = world.Pick("kill two", "kill all", "pause two", "pause all", "split");
        world.Note($"{fault} for {outage.TotalSeconds:0.000} s");
        if (fault == "split")
        {
            world.Network.IsSplit = true;
            world.Scheduler.After(outage, () => world.Network.IsSplit = false);
            return;
        }

        foreach (var node in world.Nodes.Where(node => node != survivor || fault.EndsWith("all", StringComparison.Ordinal)))
        {
            if (fault.StartsWith("kill", StringComparison.Ordinal))
            {
                node.Process.Machine.Kill();
                world.Scheduler.After(outage, node.Start);
            }
            else
            {
                node.Process.Machine.Pause(outage);
            }
        }
    }
}
