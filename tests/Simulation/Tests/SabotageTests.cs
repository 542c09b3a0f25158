namespace Orleans.Doozer.Simulation;

public class SabotageTests
{
    /// <summary>
    /// The number of seeds that each injected bug may survive is about three times what its detection rate requires
    /// (`--sabotage`).
    /// </summary>
    [Theory]
    [InlineData((int)Sabotage.HandoverSkipped, 50)]
    [InlineData((int)Sabotage.PromiseLostAtRestart, 20)]
    [InlineData((int)Sabotage.AnswersBeforeSync, 20)]
    [InlineData((int)Sabotage.AnswersBeforeWrites, 20)]
    [InlineData((int)Sabotage.DiskLosesWrites, 50)]
    [InlineData((int)Sabotage.PromiseHidesHighestVote, 600)]
    [InlineData((int)Sabotage.ReadAsksNobody, 20)]
    [InlineData((int)Sabotage.VotesLeaveUnseen, 20)]
    [InlineData((int)Sabotage.WipedDiskKeepsId, 20)]
    [InlineData((int)Sabotage.OldDiskComesBack, 20)]
    [InlineData((int)Sabotage.SnapshotMissesLastBatch, 50)]
    [InlineData((int)Sabotage.TruncatedOneTooFar, 50)]
    [InlineData((int)Sabotage.RequestIdsDropped, 20)]
    [InlineData((int)Sabotage.LearnerMixesBallots, 300)]
    [InlineData((int)Sabotage.BallotReusedAtRestart, 20)]
    [InlineData((int)Sabotage.AcceptedIsDecidedAtRestart, 100)]
    [InlineData((int)Sabotage.FetchedHandsOutUndecided, 20)]
    [InlineData((int)Sabotage.ConfigurationOneSlotEarly, 50)]
    [InlineData((int)Sabotage.VoteInvented, 20)]
    [InlineData((int)Sabotage.AcceptsBelowPromise, 150)]
    [InlineData((int)Sabotage.ProposesBeyondAlpha, 20)]
    [InlineData((int)Sabotage.LearnerSkipsHole, 20)]
    [InlineData((int)Sabotage.RetriesAreNewRequests, 50)]
    [InlineData((int)Sabotage.WatchResumesOneLate, 20)]
    [InlineData((int)Sabotage.TornRecordRead, 100)]
    [InlineData((int)Sabotage.DamageAccepted, 200)]
    [InlineData((int)Sabotage.AcceptAnnouncesItself, 20)]
    [InlineData((int)Sabotage.JournalReadIgnoresMarks, 100)]
    [InlineData((int)Sabotage.SnapshotOfNewestState, 50)]
    [InlineData((int)Sabotage.RenewalWithoutMajority, 1000)]
    [InlineData((int)Sabotage.RenewalAfterTheEnd, 400)]
    [InlineData((int)Sabotage.OldDeadlines, 20)]
    [InlineData((int)Sabotage.StandstillCounts, 200)]
    [InlineData((int)Sabotage.TicksWithTheHeartbeat, 200)]
    [InlineData((int)Sabotage.CountsFromTheAnswer, 50)]
    [InlineData((int)Sabotage.LostAtTheFullTime, 200)]
    [InlineData((int)Sabotage.NodesAreCopied, 20)]
    [InlineData((int)Sabotage.LiesAreBelieved, 50)]
    [InlineData((int)Sabotage.FormatIsMadeUp, 100)]
    [InlineData((int)Sabotage.ClockReadAtStart, 20)]
    [InlineData((int)Sabotage.GrantsWhoeverAsks, 20)]
    [InlineData((int)Sabotage.CountsOnTheSilence, 800)]
    [InlineData((int)Sabotage.RestsWithoutAWord, 20)]
    [InlineData((int)Sabotage.PolicyDiffersByNode, 5)]
    [InlineData((int)Sabotage.TakesOverWithoutOffer, 5)]
    public void Checkers_Sabotage_CaughtWithinSeeds(int sabotage, int seeds) =>
        Assert.NotNull(SabotageTable.FirstCatch((Sabotage)sabotage, seeds));

    [Fact]
    public void Checkers_EveryInjectedBug_HasACase()
    {
        var cases = typeof(SabotageTests).GetMethod(nameof(Checkers_Sabotage_CaughtWithinSeeds))!
            .GetCustomAttributes(typeof(InlineDataAttribute), false).Length;
        Assert.Equal(Enum.GetValues<Sabotage>().Length - 1, cases);
    }

    /// <summary>Uses only the linearizability checker, which sees just calls and replies.</summary>
    [Fact]
    public void Linearizability_ReadWithoutQuorum_IsCaughtFromTheClientHistory()
    {
        var caught = Enumerable.Range(1, 40).Select(seed => SimRun.Run((ulong)seed, Sabotage.ReadAsksNobody, onlyHistory: true))
            .FirstOrDefault(result => result.Failure is not null);
        Assert.Equal("linearizability", caught?.Check);
    }
}
