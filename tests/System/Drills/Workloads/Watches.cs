using System.Collections.Concurrent;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Writes one file through every node, and runs a <see cref="WatchLoad"/> on every route. Each watch must receive every
/// acknowledged write once and in order.
/// </summary>
internal sealed class Watches : Workload
{
    private const int MinChanges = 30;
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(5);
    private readonly ConcurrentQueue<FileChange> _acknowledged = new();
    private readonly List<Route> _routes = [];
    private readonly List<Func<Task>> _ends = [];
    private readonly HashSet<DrillEvent> _judgedFailures = [];
    private long _attempts;

    /// <summary>Gets whether other loads exhaust the nodes' memory for watches.</summary>
    public bool MayBeRejected { get; init; }

    /// <summary>Gets whether the watches must catch up after each fault, which delays the next one.</summary>
    public bool CatchesUpEachRound { get; init; } = true;

    private bool HasBegun => _ends.Count > 0;

    // In some drills, the first round starts the cluster.
    public override Task StartAsync() => Cluster.Storage.Exists(node => node.IsRunning) ? BeginAsync() : Task.CompletedTask;

    public override async Task CheckRoundAsync()
    {
        if (!HasBegun)
        {
            await BeginAsync();
        }
        else if (CatchesUpEachRound)
        {
            Run.Record("watches caught up after the recovery", await CatchUpAsync());
        }

        await CheckAsync();
    }

    public override async Task<string> FinishAsync()
    {
        await Run.PollAsync(
            () => _routes.TrueForAll(route => CountAcknowledged(route) >= MinChanges),
            $"each route has received {MinChanges} acknowledged writes");
        await CatchUpAsync();
        await Task.WhenAll(_ends.Select(end => end()));
        await CheckAsync();
        var counts = string.Join(", ", _routes.Select(route => $"{CountAcknowledged(route)} {route.Name}"));
        return $"acknowledged writes watched in order: {counts}; {_judgedFailures.Count} watches failed for a valid reason";
    }

    protected override bool Prepare()
    {
        foreach (var member in Cluster.All.Where(member => member.Role is Role.Routing or Role.OrleansClient))
        {
            member.Plan = member.Plan with { Loads = member.Plan.Loads | Loads.Watch };
            _routes.Add(new($"in {member}", member.AllEvents, member));
        }

        return true;
    }

    // The values sort as their numbers do, and have one size, so that a full store accepts them.
    private static string ValueOf(long attempt) => $"{attempt:D10}";

    private async Task BeginAsync()
    {
        Watch("over TCP", Run.Own(Cluster.ConnectClient(isTcp: true)));

        // A client finds Orleans' gateways in the membership register, which a cluster with an external table lacks.
        if (Cluster.Storage[0].Plan.Table is null)
        {
            var doozer = Run.Own(Cluster.ConnectClient());
            Watch("over Orleans", doozer);
            Watch("in a DirectorySubscriber", doozer, subscribes: true);
        }

        _ends.AddRange(Cluster.Storage.Select(node => Run.RunInBackground(stop => WriteAsync(node, stop))));
        await CatchUpAsync();
    }

    private void Watch(string name, IDoozer doozer, bool subscribes = false)
    {
        ConcurrentQueue<DrillEvent> events = new();
        _routes.Add(new(name, events));
        _ends.Add(Run.RunInBackground(new WatchLoad(doozer, events.Enqueue) { Subscribes = subscribes }.RunAsync));
    }

    private async Task WriteAsync(Member node, CancellationToken stop)
    {
        using var client = Cluster.Connect(node, WriteTimeout);
        while (true)
        {
            var value = ValueOf(Interlocked.Increment(ref _attempts));
            if (!node.IsStopped && await client.SetAsync(WatchLoad.File, value) is (Outcome.Ok, var revision))
            {
                _acknowledged.Enqueue(new(revision, value));
            }

            await Task.Delay(CallLoad.Pause, stop);
        }
    }

    /// <summary>Waits until each route has received a new write, so that no earlier one can still be on its way.</summary>
    private async Task<TimeSpan> CatchUpAsync()
    {
        var latest = ValueOf(Interlocked.Read(ref _attempts));
        try
        {
            return await Run.PollAsync(() => _routes.TrueForAll(HasCaughtUp), "every watch receives a new write");
        }
        catch (TimeoutException timeout)
        {
            var behind = _routes.Where(route => !HasCaughtUp(route))
                .Select(route => $"the last event {route.Name} is {route.Events.LastOrDefault()}");
            throw new DrillFailure(string.Join("; ", behind.Prepend(timeout.Message)));
        }

        bool HasCaughtUp(Route route) => route.Events
            .Any(happened => happened.Kind == DrillEventKind.Watched && string.CompareOrdinal(happened.Value, latest) > 0);
    }

    private int CountAcknowledged(Route route) =>
        WatchHistory.Split(route.Events).SelectMany(watch => watch.Changes).Intersect(_acknowledged).Count();

    private async Task CheckAsync()
    {
        var watches = _routes.SelectMany(route => WatchHistory.Split(route.Events), (route, watch) => (route, watch)).ToList();

        // A write with an unknown outcome counts too, once any watch has received it.
        var writes = _acknowledged.Union(watches.SelectMany(each => each.watch.Changes)).ToList();
        foreach (var (route, watch) in watches)
        {
            var violation = watch.FindViolation(writes);
            Require.That(violation is null, $"the watch {route.Name} {violation}");
            if (watch.Failure is { } failure && _judgedFailures.Add(failure))
            {
                Require.That(await MayFailAsync(route, watch.Next, failure), $"the watch {route.Name} failed: {failure.Value}");
            }
        }
    }

    private async Task<bool> MayFailAsync(Route route, long next, DrillEvent failure) => failure.Error switch
    {
        DoozerErrorCode.TooLate => await HasLeftHistoryAsync(next),
        DoozerErrorCode.LimitExceeded => MayBeRejected,

        // The nodes reject a silo that was declared dead.
        _ => route.Member is { } member && Run.Rounds.Exists(round => round.Affects(member, failure.Time, failure.Time)),
    };

    /// <summary>Determines whether a compaction, a recovery or a restore has removed a revision at any node.</summary>
    private async Task<bool> HasLeftHistoryAsync(long revision)
    {
        var reports = await Task.WhenAll(Cluster.Storage.Where(node => node.IsRunning).Select(async node =>
        {
            using var client = Cluster.Connect(node);
            return await client.StatusAsync();
        }));
        return reports.Any(report => report?.OldestRevision > revision);
    }

    /// <summary>The events of one load, which runs in a member or in this process.</summary>
    private sealed record Route(string Name, IEnumerable<DrillEvent> Events, Member? Member = null);
}
