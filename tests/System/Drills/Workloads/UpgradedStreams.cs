using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Publishes through every silo of StreamsSilo, which is built with the packages of two versions. Each acknowledged event must
/// reach its subscriber, and a stream's first deliveries must be in order unless they have failed. Two ledgers must apply each
/// event of their stream once.
/// </summary>
internal sealed class UpgradedStreams(string last, string next) : Workload
{
    private const int EventsPerStep = 10;
    private const int RejectionsPerStep = 3;

    // Each kind of subscription has several streams, so that most of the eight queues have events.
    private static readonly string[] Keys = ["north", "east", "south", "west"];
    private static readonly string[] Streams =
        [.. ((string[])["implicit", "explicit", "stored", "once"]).SelectMany(_ => Keys, (space, key) => $"{space}/{key}")];

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(3);
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly Dictionary<string, ConcurrentQueue<string>> _acknowledged =
        Streams.ToDictionary(stream => stream, _ => new ConcurrentQueue<string>());

    private readonly ConcurrentQueue<string> _delivered = new();
    private readonly ConcurrentQueue<string> _rejected = new();

    // The last version deletes the marks of failed batches, so a ledger may apply these events again.
    private readonly HashSet<string> _repeatable = [];
    private bool _isRetried;
    private Func<Task> _end = null!;
    private int _backlog;

    /// <summary>Gets the fault that makes all subscribers hang, so that a backlog grows.</summary>
    public Fault Hold => new("make the subscribers hang", run => File.WriteAllTextAsync(HoldFile, "", run.Stop));

    public Fault Release => new("release the subscribers", _ =>
    {
        _backlog = ListAcknowledged().Except(_delivered).Except(_rejected).Count();
        File.Delete(HoldFile);
        return Task.CompletedTask;
    });

    /// <summary>Gets the fault that makes batches of every stream fail.</summary>
    public Fault Reject => new("reject events", RejectAsync);

    public Fault Retry => new("retry the failed batches", async run =>
    {
        run.Print($"  {(await Cluster.RunCliAsync(["streams", "retry", "--all"])).Trim()}");
        _isRetried = true;
    });

    private string HoldFile => Path.Combine(Cluster.Root, "hold");

    private string RejectFile => Path.Combine(Cluster.Root, "reject");

    public Fault Replace(int index, bool isNew) => new($"{(isNew ? "upgrade" : "roll back")} silo {index + 1}", async _ =>
    {
        var silo = Cluster.Silos[index];
        await silo.StopAsync(Limit);
        _repeatable.UnionWith(_rejected);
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
        await Batches.DrainAsync(Run);
        await Batches.RequireNoneFailedAsync(Run);
        foreach (var (stream, events) in _acknowledged)
        {
            var ordered = events.Except(_rejected).ToList();
            Require.That(
                _delivered.Intersect(ordered).SequenceEqual(ordered), $"the first deliveries of {stream} are out of order");
        }

        var repeated = (await Task.WhenAll(Keys.Select(CheckLedgersAsync))).Sum();
        var recognized = CountRecognizedEvents();
        Require.That(recognized > 0, "no ledger received a queued event again");

        Require.That(_backlog > 0, "no backlog waited during the upgrade");
        return $"{ListAcknowledged().Count} acknowledged events delivered, {_backlog} of them from the backlog; "
            + $"{_rejected.Distinct().Count()} failed and were retried; the ledgers recognized {recognized} queued events, "
            + $"and repeated {repeated} that had failed beside the last version";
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

    private static List<string> ListRepeated(IEnumerable<string> ids) =>
        [.. ids.CountBy(id => id).Where(count => count.Value > 1).Select(count => count.Key)];

    private void Read(string line)
    {
        switch (line.Split(' '))
        {
            case ["delivered", var id]:
                _delivered.Enqueue(id);
                break;
            case ["rejected", var id]:
                _rejected.Enqueue(id);
                break;
        }
    }

    private async Task RejectAsync(DrillRun run)
    {
        var earlier = _rejected.Count;
        await File.WriteAllTextAsync(RejectFile, "", run.Stop);
        await run.UntilAsync(
            () => _acknowledged.Values.All(events => events.Intersect(_rejected.Skip(earlier)).Count() >= RejectionsPerStep),
            "every stream rejects events", Limit);
        File.Delete(RejectFile);
        await run.PollAsync(
            async () => await Batches.CountFailedAsync(run) >= _rejected.Distinct().Count(), "the rejected batches have failed");
        run.Print($"  failed batches: {await Batches.CountFailedAsync(run)}");
    }

    /// <summary>Checks both ledgers of a stream, and returns the number of their permitted repetitions.</summary>
    private async Task<int> CheckLedgersAsync(string key)
    {
        var ledgers = await Http.GetFromJsonAsync<long[][]>(Orders.AddressOf(Cluster.Silos[0], $"/ledgers/{key}"), Run.Stop);
        var permitted = 0;
        foreach (var numbers in ledgers!)
        {
            var applied = Array.ConvertAll(numbers, number => $"once/{key}/{number}");
            var skipped = _acknowledged[$"once/{key}"].Except(applied).ToList();
            Require.That(skipped is [], $"a ledger skipped {string.Join(' ', skipped.Take(5))}");
            var repeated = ListRepeated(applied);
            var wrong = repeated.Except(_repeatable).ToList();
            Require.That(wrong is [], $"a ledger applied {string.Join(' ', wrong.Take(5))} more than once");
            permitted += repeated.Count;
        }

        return permitted;
    }

    // Only the prompt ledger applies events while their batches stay queued, so only its marks outlive an upgraded silo.
    private int CountRecognizedEvents() => ListRepeated(_delivered)
        .Where(id => id.StartsWith("prompt/", StringComparison.Ordinal))
        .Select(id => id.Replace("prompt/", "once/", StringComparison.Ordinal))
        .Except(_rejected)
        .Count();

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
            await Run.UntilAsync(() => !FindMissing().Any(), "all acknowledged events have arrived", Limit);
        }
        catch (TimeoutException)
        {
            var missing = FindMissing().ToList();
            throw new DrillFailure(
                $"{missing.Count} acknowledged events did not arrive, such as {string.Join(' ', missing.Take(5))}");
        }

        IEnumerable<string> FindMissing() => owed.Except(_delivered).Except(_isRetried ? [] : _rejected);
    }
}
