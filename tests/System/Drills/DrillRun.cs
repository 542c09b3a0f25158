using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>What the faults, workloads and checks of a running drill share.</summary>
internal sealed class DrillRun(DrillCluster cluster, Random random, Action<string> print, CancellationToken stop)
    : IAsyncDisposable
{
    /// <summary>
    /// The limit of a wait for an application's silos. They keep the timeouts of Orleans, which can delay an eviction by another
    /// minute after an outage of the register.
    /// </summary>
    private static readonly TimeSpan SiloLimit = TimeSpan.FromMinutes(2);

    // Frequent polls would cost more than the application's load.
    private static readonly TimeSpan SiloPollPause = TimeSpan.FromMilliseconds(250);
    private readonly OrderedDictionary<string, List<TimeSpan>> _times = [];
    private readonly Stack<Func<Task>> _cleanups = [];

    public DrillCluster Cluster => cluster;

    /// <summary>Gets the source of all randomness. A seed reproduces the choices, but not the timing of processes.</summary>
    public Random Random => random;

    /// <summary>Gets the token that is canceled when the operator interrupts the drill.</summary>
    public CancellationToken Stop => stop;

    public List<Workload> Workloads { get; } = [];

    public List<Round> Rounds { get; } = [];

    /// <summary>Gets the current round. Until the first one begins, it stands for the start of the cluster.</summary>
    public Round Round { get; private set; } = new(-1, 0, []);

    /// <summary>Gets the time since the first round began.</summary>
    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(Rounds.FirstOrDefault()?.Began ?? Round.Ended);

    public int Violations { get; private set; }

    public static string Format(TimeSpan time) => $"{time.TotalSeconds:0.000} s";

    public Round BeginRound()
    {
        Round = new(Rounds.Count, Round.Ended, [.. cluster.Storage.Select(node => node.Status)]);
        Rounds.Add(Round);
        return Round;
    }

    public void Print(string line) => print(line);

    /// <summary>Fails the drill at its end, so that one run shows all such violations.</summary>
    public void Report(string violation)
    {
        Violations++;
        Print($"  VIOLATION: {violation}");
    }

    /// <summary>Adds a duration to the summary.</summary>
    public void Record(string name, TimeSpan time)
    {
        _times.TryAdd(name, []);
        _times[name].Add(time);
    }

    /// <summary>Prints a duration, and adds it to the summary.</summary>
    public void Measure(string name, TimeSpan time)
    {
        Record(name, time);
        Print($"  {name}: {Format(time)}");
    }

    public TimeSpan MedianOf(string name) => _times[name].Order().ElementAt(_times[name].Count / 2);

    public IEnumerable<string> DescribeTimes() =>
        _times.Select(times => $"{times.Key}: median {Format(MedianOf(times.Key))}, longest {Format(times.Value.Max())}");

    /// <summary>Returns a random duration up to a limit.</summary>
    public TimeSpan Draw(double seconds) => TimeSpan.FromSeconds(seconds * random.NextDouble());

    public T Pick<T>(IEnumerable<T> items) => Shuffle(items)[0];

    public List<T> Shuffle<T>(IEnumerable<T> items)
    {
        var shuffled = items.ToArray();
        random.Shuffle(shuffled);
        return [.. shuffled];
    }

    /// <summary>Returns a limit that doozerd must keep, or the longer one of silos.</summary>
    public TimeSpan LimitOf(TimeSpan doozerd) => cluster.HasSilos ? SiloLimit : doozerd;

    public Task<TimeSpan> UntilAsync(Func<bool> holds, string expected, TimeSpan? limit = null) =>
        Wait.UntilAsync(holds, expected, limit, stop);

    public Task<TimeSpan> UntilAsync(Func<Task<bool>> holds, string expected, TimeSpan? limit = null) =>
        Wait.UntilAsync(holds, expected, limit, stop);

    /// <summary>Waits for something that depends on the failure detection of Orleans, within <see cref="LimitOf"/>.</summary>
    public Task<TimeSpan> PollAsync(Func<Task<bool>> holds, string expected, TimeSpan? doozerdLimit = null) => UntilAsync(
        async () =>
        {
            await Task.Delay(cluster.HasSilos ? SiloPollPause : TimeSpan.Zero, stop);
            return await holds();
        },
        expected, LimitOf(doozerdLimit ?? TestTimes.Hang));

    public Task<TimeSpan> PollAsync(Func<bool> holds, string expected) => PollAsync(() => Task.FromResult(holds()), expected);

    /// <summary>Registers a cleanup. They run in reverse order, before the cluster's processes are killed.</summary>
    public void Defer(Func<Task> cleanup) => _cleanups.Push(cleanup);

    /// <summary>Disposes a resource with the cleanups.</summary>
    public T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        Defer(() => resource.DisposeAsync().AsTask());
        return resource;
    }

    /// <summary>Starts background work, and returns the function that cancels and awaits it. So does the cleanup.</summary>
    public Func<Task> RunInBackground(Func<CancellationToken, Task> work)
    {
        var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var running = Task.Run(async () =>
        {
            try
            {
                await work(end.Token);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // Cancellation is the normal exit.
            }
            catch (Exception exception)
            {
                Report(exception is DrillFailure ? exception.Message : $"{exception}");
            }
        });
        Defer(EndAsync);
        return EndAsync;

        Task EndAsync() => Task.WhenAll(end.CancelAsync(), running);
    }

    public async ValueTask DisposeAsync()
    {
        while (_cleanups.TryPop(out var cleanup))
        {
            await cleanup();
        }
    }
}
