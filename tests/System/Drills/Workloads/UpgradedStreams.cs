using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Publishes through every silo of StreamsSilo, which is built with the packages of two versions. Each acknowledged event must
/// reach its subscriber, and a stream's first deliveries must be in order.
/// </summary>
internal sealed class UpgradedStreams(string last, string next) : Workload
{
    private const int EventsPerStep = 10;

    // Each kind of subscription has several streams, so that most of the eight queues have events.
    private static readonly string[] Keys = ["north", "east", "south", "west"];
    private static readonly string[] Streams =
        [.. ((string[])["implicit", "explicit", "stored"]).SelectMany(_ => Keys, (space, key) => $"{space}/{key}")];

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly Dictionary<string, ConcurrentQueue<string>> _acknowledged =
        Streams.ToDictionary(stream => stream, _ => new ConcurrentQueue<string>());

    private readonly ConcurrentQueue<string> _delivered = new();
    private Func<Task> _end = null!;
    private int _backlog;

    /// <summary>Gets the fault that makes all subscribers hang, so that a backlog grows.</summary>
    public Fault Hold => new("make the subscribers hang", run => File.WriteAllTextAsync(HoldFile, "", run.Stop));

    public Fault Release => new("release the subscribers", _ =>
    {
        _backlog = ListAcknowledged().Except(_delivered).Count();
        File.Delete(HoldFile);
        return Task.CompletedTask;
    });

    private string HoldFile => Path.Combine(Cluster.Root, "hold");

    public Fault Replace(int index, bool isNew) => new($"{(isNew ? "upgrade" : "roll back")} silo {index + 1}", async _ =>
    {
        var silo = Cluster.Silos[index];
        await silo.StopAsync(Limit);
        silo.Program = isNew ? next : last;
        silo.Start();
        await UntilServingAsync(silo);
    });

    public override async Task StartAsync()
    {
        Cluster.Silos.ForEach(silo => silo.Start());
        await Task.WhenAll(Cluster.Silos.Select(UntilServingAsync));
        foreach (var key in Keys)
        {
            await Run.UntilAsync(() => TryPostAsync(Cluster.Silos[0], $"/subscribe/{key}", Run.Stop), $"{key} subscribes", Limit);
        }

        _end = Run.RunInBackground(stop => Task.WhenAll(Streams.Select(stream => PublishAsync(stream, stop))));
        await CheckRoundAsync();
    }

    /// <summary>Waits for more events in every stream and, unless the subscribers hang, for their delivery.</summary>
    public override async Task CheckRoundAsync()
    {
        await Cluster.RunCliAsync(["status", "--wait"]);
        var goals = _acknowledged.Values.ToDictionary(events => events, events => events.Count + EventsPerStep);
        await Run.UntilAsync(() => goals.All(goal => goal.Key.Count >= goal.Value), "every stream accepts events", Limit);
        if (!File.Exists(HoldFile))
        {
            await UntilDeliveredAsync();
        }
    }

    public override async Task<string> FinishAsync()
    {
        await _end();
        await UntilDeliveredAsync();
        foreach (var (stream, events) in _acknowledged)
        {
            Require.That(_delivered.Intersect(events).SequenceEqual(events), $"the first deliveries of {stream} are out of order");
        }

        Require.That(_backlog > 0, "no backlog waited during the upgrade");
        return $"{ListAcknowledged().Count} acknowledged events delivered, {_backlog} of them from the backlog";
    }

    protected override bool Prepare()
    {
        Orders.OpenRoutes(Cluster);
        foreach (var silo in Cluster.Silos)
        {
            silo.Program = last;
            silo.Arguments = ["--urls", $"{Orders.AddressOf(silo, "")}"];
            silo.Printed += Read;
        }

        return true;
    }

    private static async Task<bool> TryPostAsync(Member silo, string route, CancellationToken stop) =>
        await Orders.TryPostAsync(Http, Orders.AddressOf(silo, route), stop) is not null;

    private void Read(string line)
    {
        if (line.Split(' ') is ["delivered", var id])
        {
            _delivered.Enqueue(id);
        }
    }

    // This stream has no subscriber, so its events are dropped.
    private Task<TimeSpan> UntilServingAsync(Member silo) =>
        Run.UntilAsync(() => TryPostAsync(silo, "/publish/probe/probe/0", Run.Stop), $"{silo} accepts events", Limit);

    private List<string> ListAcknowledged() => [.. _acknowledged.Values.SelectMany(events => events)];

    private async Task PublishAsync(string stream, CancellationToken stop)
    {
        // A failed call may have stored its event, so no number is used twice.
        for (var number = 1; ; number++)
        {
            if (await TryPostAsync(Cluster.Silos[number % Cluster.Silos.Count], $"/publish/{stream}/{number}", stop))
            {
                _acknowledged[stream].Enqueue($"{stream}/{number}");
            }

            await Task.Delay(200, stop);
        }
    }

    private async Task UntilDeliveredAsync()
    {
        var owed = ListAcknowledged();
        try
        {
            await Run.UntilAsync(() => !owed.Except(_delivered).Any(), "all acknowledged events have arrived", Limit);
        }
        catch (TimeoutException)
        {
            var missing = owed.Except(_delivered).ToList();
            throw new DrillFailure(
                $"{missing.Count} acknowledged events did not arrive, such as {string.Join(' ', missing.Take(5))}");
        }
    }
}
