namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>How a comparison is run.</summary>
/// <param name="Groups">Which groups of measurements.</param>
/// <param name="Rounds">How often; null for each group's own default.</param>
/// <param name="Seconds">How long each measurement is.</param>
/// <param name="WarmUp">How long a load runs after each start, before anything is measured.</param>
/// <param name="LoadWarmUp">How long each load runs before it is measured: it is a new process.</param>
internal sealed record ComparisonSettings(IReadOnlyList<string> Groups, int? Rounds, TimeSpan Seconds, TimeSpan WarmUp, TimeSpan LoadWarmUp);

/// <summary>Measures the systems one after the other, round by round, so that what the machine does meanwhile hits all alike.</summary>
internal sealed class Comparison(ComparisonSettings settings, IReadOnlyList<ISystem> systems, Samples samples, Action<string> tell)
{
    /// <summary>The size of all values, in bytes.</summary>
    public const int ValueSize = 128;

    private static readonly IReadOnlyList<Group> AllGroups =
    [
        new("writes", 3, WriteMeasurements.RunAsync),
        new("reads", 3, ReadMeasurements.RunAsync),
        new("locks", 3, LockMeasurements.RunAsync),
        new("failover", 5, FailoverMeasurements.RunAsync),
        new("watchers", 3, WatchMeasurements.RunAsync),
        new("scale", 3, ScaleMeasurements.RunAsync),
        new("rest", 3, RestMeasurements.RunAsync) { IsWithoutLoad = true },
        new("start", 3, StartMeasurements.OneClient(0), StartMeasurements.OneClient(1), StartMeasurements.ManyClients(0), StartMeasurements.ManyClients(1)),
        new("doors", 3, [.. DoorMeasurements.Parts]),
    ];

    public static IEnumerable<string> GroupNames => AllGroups.Select(group => group.Name);

    /// <summary>Runs all rounds; <paramref name="afterEach"/> is called when one system has been measured.</summary>
    public async Task RunAsync(Action afterEach, CancellationToken cancellationToken)
    {
        foreach (var group in AllGroups.Where(group => settings.Groups.Contains(group.Name)))
        {
            var rounds = settings.Rounds ?? group.Rounds;
            for (var round = 1; round <= rounds; round++)
            {
                foreach (var system in systems.Where(system => system.TakesLoad || group.IsWithoutLoad))
                {
                    tell($"{group.Name}, round {round} of {rounds}: {system.Name}");
                    foreach (var part in group.Parts)
                    {
                        await MeasureAsync(part, system, cancellationToken);
                    }

                    afterEach();
                }
            }
        }
    }

    private async Task MeasureAsync(Func<Bench, CancellationToken, Task> part, ISystem system, CancellationToken cancellationToken)
    {
        try
        {
            await using var running = await system.StartAsync(cancellationToken);
            await part(new Bench(system.Name, running, settings, samples, tell), cancellationToken);
        }
        catch (UsageException exception)
        {
            // What one system cannot do leaves the others' measurements whole; the table shows the gap.
            tell($"  {system.Name}: {exception.Message}");
        }
    }

    /// <summary>Each part has nodes of its own.</summary>
    private sealed record Group(string Name, int Rounds, params Func<Bench, CancellationToken, Task>[] Parts)
    {
        /// <summary>Whether it also tells something of a system that takes no load.</summary>
        public bool IsWithoutLoad { get; init; }
    }
}

/// <summary>One started system, and where its samples go.</summary>
internal sealed class Bench(string name, IRunningSystem running, ComparisonSettings settings, Samples samples, Action<string> tell)
{
    public IRunningSystem Running => running;

    /// <summary>The same, with measurements of another length, and with another warm-up of the load where one is given.</summary>
    public Bench Lasting(TimeSpan duration, TimeSpan? loadWarmUp = null) =>
        new(name, running, settings with { Seconds = duration, LoadWarmUp = loadWarmUp ?? settings.LoadWarmUp }, samples, tell);

    /// <summary>Runs a load over each protocol for the length of a warm-up and forgets what it measured: both a just-in-time compiler and
    /// a page cache need their time.</summary>
    public async Task WarmUpAsync(LoadPlan plan, CancellationToken cancellationToken)
    {
        foreach (var protocol in running.Protocols)
        {
            await running.RunAsync(protocol, plan, TimeSpan.Zero, settings.WarmUp, cancellationToken);
        }
    }

    /// <summary>Measures a load over each protocol that has it, and adds what <paramref name="read"/> takes of it. With
    /// <paramref name="only"/> over that one alone. It lasts <paramref name="times"/> as long as is usual.</summary>
    public async Task MeasureAsync(
        LoadPlan plan,
        Func<LoadResult, IEnumerable<(string Measure, double Value)>> read,
        CancellationToken cancellationToken,
        string? only = null,
        int times = 1)
    {
        foreach (var protocol in only is null ? running.Protocols : [only])
        {
            if (await running.RunAsync(protocol, plan, settings.LoadWarmUp, times * settings.Seconds, cancellationToken) is not { } result)
            {
                continue;
            }

            foreach (var (measure, value) in read(result))
            {
                Add(protocol, measure, value, result.OtherCores);
            }

            if (result.Errors.Count > 0)
            {
                tell($"  errors: {string.Join(", ", result.Errors.Select(error => $"{error.Value} {error.Key}"))} {result.LastError}");
            }
        }
    }

    /// <summary>Measures something that a system may be unable to do; that is then what the table says.</summary>
    public async Task TryAsync(string protocol, string measure, Func<Task> measureAsync)
    {
        try
        {
            await measureAsync();
        }
        catch (UsageException exception)
        {
            samples.Add(new Sample(NameOf(protocol), measure, 0, Failure: exception.Message));
            tell($"  {NameOf(protocol)}: {measure}: FAILED: {exception.Message}");
        }
    }

    /// <summary>Adds a sample.</summary>
    public void Add(string protocol, string measure, double value, double? otherCores = null)
    {
        samples.Add(new Sample(NameOf(protocol), measure, value, otherCores));
        tell($"  {NameOf(protocol)}: {measure}: {value:0.##}{(otherCores is { } cores ? $" (everything else: {cores:0.0} cores)" : "")}");
    }

    private string NameOf(string protocol) => protocol == running.Protocols[0] ? name : $"{name} {protocol}";
}
