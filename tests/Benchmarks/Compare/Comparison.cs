namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Specifies a comparison.</summary>
/// <param name="Phases">The phases of each round, in order.</param>
/// <param name="Rounds">The number of clusters to measure for each system.</param>
/// <param name="Unit">The duration of a short phase. The other durations are multiples of it.</param>
/// <param name="WarmUps">The warm-up time by system name. Other systems get none.</param>
internal sealed record ComparisonSettings(
    IReadOnlyList<Phase> Phases, int Rounds, TimeSpan Unit, IReadOnlyDictionary<string, TimeSpan> WarmUps);

/// <summary>Measures the systems in turn, round by round, so that the machine's drift affects all of them alike.</summary>
internal sealed class Comparison(
    ComparisonSettings settings, IReadOnlyList<ISystem> systems, Action<Sample> record, TextWriter log)
{
    /// <summary>The size of every value, in bytes.</summary>
    public const int ValueSize = 128;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        for (var round = 0; round < settings.Rounds; round++)
        {
            // The order rotates, so that no system always runs at the same place in a round.
            for (var turn = 0; turn < systems.Count; turn++)
            {
                var system = systems[(round + turn) % systems.Count];
                log.WriteLine($"round {round + 1} of {settings.Rounds}: {system.Name}");
                await RecordFailureAsync(system, "startup", () => MeasureAsync(system, cancellationToken));
            }
        }
    }

    private async Task MeasureAsync(ISystem system, CancellationToken cancellationToken)
    {
        await using var cluster = await system.StartAsync(cancellationToken);
        var round = new Round(system.Name, cluster, settings.Unit, record, cancellationToken);
        var warmUp = settings.WarmUps.GetValueOrDefault(system.Name);
        foreach (var phase in settings.Phases)
        {
            if (!phase.IsCold && warmUp > TimeSpan.Zero)
            {
                await RecordFailureAsync(system, "warm-up", () => round.WarmUpAsync(warmUp));
                warmUp = TimeSpan.Zero;
            }

            await RecordFailureAsync(system, phase.Name, () => phase.RunAsync(round));
        }
    }

    // The report lists the failure, and the other measurements continue.
    private async Task RecordFailureAsync(ISystem system, string step, Func<Task> runAsync)
    {
        try
        {
            await runAsync();
        }
        catch (UsageException exception)
        {
            record(new Sample(system.Name, step, 0, exception.Message));
        }
    }
}
