using Orleans.Doozer.Testing;

namespace Orleans.Doozer.Simulation;

[Trait(Tier.Name, Tier.Ci)]
public class InjectedBugTests
{
    /// <summary>
    /// The number of seeds that each injected bug may survive is about three times what its detection rate requires
    /// (`--injected-bugs`). The search for a rarely caught bug starts at a seed that is known to catch it. If a change to the
    /// simulator outdates that seed, the search covers the same range of seeds and only takes longer.
    /// </summary>
    [Theory]
    [InlineData(nameof(InjectedBug.ReconfigurationBarrierSkipped), 50)]
    [InlineData(nameof(InjectedBug.PromiseLostAtRestart), 20)]
    [InlineData(nameof(InjectedBug.ReplyBeforeSync), 20)]
    [InlineData(nameof(InjectedBug.ReplyBeforeWrites), 20)]
    [InlineData(nameof(InjectedBug.DiskLosesWrites), 50)]
    [InlineData(nameof(InjectedBug.PromiseHidesHighestVote), 600)]
    [InlineData(nameof(InjectedBug.ReadWithoutQuorum), 20)]
    [InlineData(nameof(InjectedBug.SentVotesNotRecorded), 20)]
    [InlineData(nameof(InjectedBug.WipedDiskKeepsId), 20)]
    [InlineData(nameof(InjectedBug.StaleDiskRestored), 20)]
    [InlineData(nameof(InjectedBug.SnapshotMissesLastBatch), 50)]
    [InlineData(nameof(InjectedBug.TruncatedOneTooFar), 50)]
    [InlineData(nameof(InjectedBug.RequestIdsDropped), 20)]
    [InlineData(nameof(InjectedBug.LearnerMixesBallots), 300)]
    [InlineData(nameof(InjectedBug.BallotReusedAtRestart), 20)]
    [InlineData(nameof(InjectedBug.AcceptedIsDecidedAtRestart), 100)]
    [InlineData(nameof(InjectedBug.FetchReturnsUndecided), 20)]
    [InlineData(nameof(InjectedBug.ConfigurationOneSlotEarly), 50)]
    [InlineData(nameof(InjectedBug.VoteForged), 20)]
    [InlineData(nameof(InjectedBug.AcceptsBelowPromise), 150)]
    [InlineData(nameof(InjectedBug.ProposesBeyondAlpha), 20)]
    [InlineData(nameof(InjectedBug.LearnerSkipsGap), 20)]
    [InlineData(nameof(InjectedBug.RetriesAreNewRequests), 50)]
    [InlineData(nameof(InjectedBug.WatchResumesOneLate), 20)]
    [InlineData(nameof(InjectedBug.TornRecordRead), 100)]
    [InlineData(nameof(InjectedBug.ChecksumsIgnored), 200)]
    [InlineData(nameof(InjectedBug.BoundIgnored), 100, 1, "vote")]
    [InlineData(nameof(InjectedBug.BoundWrittenBeforeSync), 20, 1, "false alarm")]
    [InlineData(nameof(InjectedBug.DamagedVoteSkipped), 100, 1, "vote")]
    [InlineData(nameof(InjectedBug.HoleLowersDecidedMark), 20, 1, "vote")]
    [InlineData(nameof(InjectedBug.RepairReportedBeforeSync), 100, 1, "repair")]
    [InlineData(nameof(InjectedBug.RepairSavesOlderSnapshot), 200, 1, "invariant")]
    [InlineData(nameof(InjectedBug.DamageNotReported), 50, 1, "liveness")]
    [InlineData(nameof(InjectedBug.AcceptMarksOwnSlotDecided), 20)]
    [InlineData(nameof(InjectedBug.JournalReturnsUndecided), 100)]
    [InlineData(nameof(InjectedBug.SnapshotOfNewestState), 50)]
    [InlineData(nameof(InjectedBug.RenewalWithoutMajority), 1000, 243)]
    [InlineData(nameof(InjectedBug.RenewalAfterRevocation), 400)]
    [InlineData(nameof(InjectedBug.LeaseDeadlinesInherited), 20)]
    [InlineData(nameof(InjectedBug.LeaderPauseShortensLeases), 200)]
    [InlineData(nameof(InjectedBug.LeasesCheckedOnlyAtHeartbeat), 200)]
    [InlineData(nameof(InjectedBug.LeaseCountedFromReply), 50)]
    [InlineData(nameof(InjectedBug.LeaseLostWithoutMargin), 200)]
    [InlineData(nameof(InjectedBug.ForeignMembersCopied), 20)]
    [InlineData(nameof(InjectedBug.InvalidMessagesAccepted), 50)]
    [InlineData(nameof(InjectedBug.UnsupportedFormatAdvertised), 100)]
    [InlineData(nameof(InjectedBug.ClockReadOnlyAtStartup), 20)]
    [InlineData(nameof(InjectedBug.PreVoteIgnoresLeader), 20)]
    [InlineData(nameof(InjectedBug.ReadReliesOnElectionTimeout), 800, 753)]
    [InlineData(nameof(InjectedBug.HeartbeatIntervalNotAnnounced), 20)]
    [InlineData(nameof(InjectedBug.PolicyDiffersByNode), 5)]
    [InlineData(nameof(InjectedBug.TakesOverWithoutOffer), 5)]
    [InlineData(nameof(InjectedBug.SendQueueNotCounted), 150, 30)]
    [InlineData(nameof(InjectedBug.EveryPageFetchesAnother), 10)]
    [InlineData(nameof(InjectedBug.LogNotRetainedForCopy), 20)]
    [InlineData(nameof(InjectedBug.DiskBacklogIgnored), 100)]
    [InlineData(nameof(InjectedBug.HungDiskNotReported), 150)]
    [InlineData(nameof(InjectedBug.SnapshotOmitsVersions), 20)]
    [InlineData(nameof(InjectedBug.VoteReportedBeforeSync), 50)]
    [InlineData(nameof(InjectedBug.OwnVoteCountedBeforeSync), 50)]
    [InlineData(nameof(InjectedBug.LeaseReplyPrecedesReportedSlots), 200)]
    public void Checkers_InjectedBug_CaughtWithinSeeds(string name, int seeds, int firstSeed = 1, string? check = null)
    {
        var bug = Enum.Parse<InjectedBug>(name);
        var order = Enumerable.Range(1, seeds).OrderBy(seed => seed < firstSeed);

        var isCaught = order.Any(seed => SimRun.Run((ulong)seed, bug).Check is { } failed && failed == (check ?? failed));

        Assert.True(isCaught, $"{check ?? "every check"} missed {bug} in seeds 1 to {seeds}");
    }

    [Fact]
    public void Checkers_EveryInjectedBug_HasACase()
    {
        var cases = typeof(InjectedBugTests).GetMethod(nameof(Checkers_InjectedBug_CaughtWithinSeeds))!
            .GetCustomAttributes(typeof(InlineDataAttribute), false).Length;
        Assert.Equal(Enum.GetValues<InjectedBug>().Length - 1, cases);
    }

    /// <summary>Uses only the linearizability checker, which sees just calls and replies.</summary>
    [Fact]
    public void Linearizability_ReadWithoutQuorum_IsCaughtFromTheClientHistory()
    {
        var caught = Enumerable.Range(1, 40)
            .Select(seed => SimRun.Run((ulong)seed, InjectedBug.ReadWithoutQuorum, onlyHistory: true))
            .FirstOrDefault(result => result.Failure is not null);
        Assert.Equal("linearizability", caught?.Check);
    }
}
