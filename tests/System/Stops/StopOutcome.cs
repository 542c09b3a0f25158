namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>What one stop did.</summary>
internal sealed record StopOutcome
{
    /// <summary>Gets the order in which the collector and the sender ended, and the grains began to deactivate.</summary>
    public required string Order { get; init; }

    /// <summary>Gets the number of grains on the stopped silos.</summary>
    public required int Grains { get; init; }

    public required int SavedStates { get; init; }

    public required int SentItems { get; init; }

    /// <summary>Gets 1 if the store has no successful end of the job's run, which must therefore be run again.</summary>
    public required int RepeatedRuns { get; init; }

    /// <summary>Gets the leases that were not revoked. A successor has to wait until they expire.</summary>
    public required int Leases { get; init; }

    public required IReadOnlyList<int> ExitCodes { get; init; }

    /// <summary>Gets the time from the first signal to the last exit.</summary>
    public required TimeSpan Duration { get; init; }

    public Losses Losses => FindLossesBeyond(this with
    {
        SavedStates = Grains,
        SentItems = StopCase.Items,
        RepeatedRuns = 0,
        ExitCodes = [],
    });

    private int FailedExits => ExitCodes.Count(code => code != 0);

    /// <summary>Returns the ways in which this stop is worse than another one.</summary>
    public Losses FindLossesBeyond(StopOutcome other)
    {
        (bool IsWorse, Losses Kind)[] measures =
        [
            (SavedStates < other.SavedStates, Losses.States),
            (SentItems < other.SentItems, Losses.Items),
            (RepeatedRuns > other.RepeatedRuns, Losses.Runs),
            (FailedExits > other.FailedExits, Losses.Exits),
        ];
        return measures.Where(measure => measure.IsWorse).Aggregate(Losses.None, (all, measure) => all | measure.Kind);
    }

    /// <summary>Determines whether this stop took longer than another one, beyond the noise of a shared machine.</summary>
    public bool IsSlowerThan(StopOutcome other) => Duration > (other.Duration * 1.1) + TimeSpan.FromSeconds(1);

    public override string ToString() =>
        $"{SavedStates,2}/{Grains,-2} states  {SentItems,2}/{StopCase.Items} items  {RepeatedRuns} repeated  {Leases} leases  "
        + $"exits {string.Join(',', ExitCodes),-7}  {Duration.TotalSeconds,4:0.0} s  {Order}";
}
