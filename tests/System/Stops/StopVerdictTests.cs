namespace Orleans.Doozer.SystemTests.Stops;

public sealed class StopVerdictTests
{
    private static readonly StopCase Row = new("row", WorkerHost.StorageSilo, "orleans");

    private static readonly StopOutcome Clean = new()
    {
        Order = "sender, grains",
        Grains = 20,
        SavedStates = 20,
        SentItems = StopCase.Items,
        RepeatedRuns = 0,
        Leases = 0,
        ExitCodes = [0, 0],
        Duration = TimeSpan.FromSeconds(2),
    };

    [Theory]
    [InlineData(19, 10, 0, 0, "loses States")]
    [InlineData(20, 9, 0, 0, "loses Items")]
    [InlineData(20, 10, 1, 0, "loses Runs")]
    [InlineData(20, 10, 0, 134, "loses Exits")]
    public void Verdict_LossThatTheRowDoesNotAllow_FailsEvenIfAReleaseHasIt(
        int states, int items, int runs, int exit, string failure)
    {
        var outcome = Clean with { SavedStates = states, SentItems = items, RepeatedRuns = runs, ExitCodes = [0, exit] };

        Assert.Equal([failure], StopVerdict.Of(Row, outcome, [("old", outcome)]).Failures);
    }

    [Fact]
    public void Verdict_AllowedLossBeyondOneRelease_FailsUnlessItIsAccepted()
    {
        var row = Row with { MayLose = Losses.Runs };
        var repeated = Clean with { RepeatedRuns = 1 };
        (string, StopOutcome)[] releases = [("old", Clean), ("last", repeated)];

        Assert.Equal(["loses more Runs than old"], StopVerdict.Of(row, repeated, releases).Failures);
        var accepted = StopVerdict.Of(row with { Accepted = (Losses.Runs, "it must") }, repeated, releases);
        Assert.Empty(accepted.Failures);
        Assert.Single(accepted.Notes);
    }

    [Fact]
    public void Verdict_SlowerAndInAnotherOrder_OnlyNotesBoth()
    {
        var verdict = StopVerdict.Of(Row, Clean with { Order = "grains", Duration = TimeSpan.FromSeconds(4) }, [("old", Clean)]);

        Assert.Empty(verdict.Failures);
        Assert.Equal(2, verdict.Notes.Count);
    }
}
