namespace Orleans.Doozer.Clustering.Tests.Simulation;

public sealed class DetectorSimulationTests
{
    private const int QuickSeeds = 200;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Detector_OutagesAndLostPackets_DeclaresExactlyTheFailedSilosDead(bool isStarting) =>
        Assert.Null(FindViolation(0, QuickSeeds, isStarting, DetectorBug.None));

    [Theory]
    [Trait(Tier.Name, Tier.Scheduled)]
    [InlineData(true)]
    [InlineData(false)]
    public void Detector_ThousandsOfSeeds_DeclaresExactlyTheFailedSilosDead(bool isStarting)
    {
        var first = int.TryParse(Environment.GetEnvironmentVariable("DOOZER_TEST_SEED"), out var seed) ? seed : QuickSeeds;

        Assert.Null(FindViolation(first, 10_000, isStarting, DetectorBug.None));
    }

    [Theory]
    [InlineData(DetectorBug.OneTimeoutIsProof, true, "running silo")]
    [InlineData(DetectorBug.SilenceCountsDuringOutage, true, "running silo")]
    [InlineData(DetectorBug.OnlyRefusalIsProof, true, "failed silo")]
    [InlineData(DetectorBug.HeartbeatsBackOff, false, "running silo")]
    [InlineData(DetectorBug.QueuedVotesRecorded, false, "running silo")]
    [InlineData(DetectorBug.VotesCheckedOnlyBriefly, false, "running silo")]
    public void InjectedBug_QuickSeeds_IsCaught(DetectorBug bug, bool isStarting, string violation) =>
        Assert.Contains(violation, FindViolation(0, QuickSeeds, isStarting, bug), StringComparison.Ordinal);

    private static string? FindViolation(int first, int count, bool isStarting, DetectorBug bug) => Enumerable.Range(first, count)
        .Select(seed => new DetectorSimulation(seed, isStarting, bug).Run()).FirstOrDefault(violation => violation is not null);
}
