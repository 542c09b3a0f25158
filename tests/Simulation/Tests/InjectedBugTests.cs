using Orleans.Doozer.Testing;
using Xunit.Abstractions;

namespace Orleans.Doozer.Simulation;

[Trait(Tier.Name, Tier.Ci)]
public class InjectedBugTests(ITestOutputHelper output)
{
    /// <summary>
    /// Each bug names the check that must catch it, so that a side effect cannot hide a check that no longer works.
    /// The number of seeds that each injected bug may survive is about three times what its detection rate requires
    /// (`--injected-bugs`). The search for a rarely caught bug starts at a seed that is known to catch it. If a change to the
    /// simulator outdates that seed, the search covers the same range of seeds and only takes longer.
    /// </summary>
    [Theory]
    [InlineData(nameof(InjectedBug.ReconfigurationBarrierSkipped), "reconfiguration barrier", 50)]
    [InlineData(nameof(InjectedBug.PromiseLostAtRestart), "promise", 20)]
    [InlineData(nameof(InjectedBug.ReplyBeforeSync), "vote", 20)]
    [InlineData(nameof(InjectedBug.ReplyBeforeWrites), "vote", 20)]
    [InlineData(nameof(InjectedBug.DiskLosesWrites), "log", 50)]
    [InlineData(nameof(InjectedBug.PromiseHidesHighestVote), "one batch per slot", 600)]
    [InlineData(nameof(InjectedBug.ReadWithoutQuorum), "linearizable read", 20)]
    [InlineData(nameof(InjectedBug.SentVotesNotRecorded), "linearizable read", 20)]
    [InlineData(nameof(InjectedBug.WipedDiskKeepsId), "promise", 20)]
    [InlineData(nameof(InjectedBug.StaleDiskRestored), "promise", 20)]
    [InlineData(nameof(InjectedBug.SnapshotMissesLastBatch), "chain hash", 50)]
    [InlineData(nameof(InjectedBug.TruncatedOneTooFar), "invariant", 50)]
    [InlineData(nameof(InjectedBug.RequestIdsDropped), "request ids", 20)]
    [InlineData(nameof(InjectedBug.LearnerMixesBallots), "one batch per slot", 300)]
    [InlineData(nameof(InjectedBug.BallotReusedAtRestart), "promise", 20)]
    [InlineData(nameof(InjectedBug.AcceptedIsDecidedAtRestart), "decided", 100)]
    [InlineData(nameof(InjectedBug.FetchReturnsUndecided), "decided", 20)]
    [InlineData(nameof(InjectedBug.ConfigurationOneSlotEarly), "configuration", 50)]
    [InlineData(nameof(InjectedBug.VoteForged), "decided", 20)]
    [InlineData(nameof(InjectedBug.AcceptsBelowPromise), "below promise", 150)]
    [InlineData(nameof(InjectedBug.ProposesBeyondAlpha), "alpha", 20)]
    [InlineData(nameof(InjectedBug.LearnerSkipsGap), "one batch per slot", 20)]
    [InlineData(nameof(InjectedBug.RetriesAreNewRequests), "written twice", 50)]
    [InlineData(nameof(InjectedBug.RetryNeedsOwnCommit), "slow commit", 20)]
    [InlineData(nameof(InjectedBug.WatchResumesOneLate), "history", 20)]
    [InlineData(nameof(InjectedBug.TornRecordRead), "invariant", 200, 141)]
    [InlineData(nameof(InjectedBug.ChecksumsIgnored), "one batch per slot", 200)]
    [InlineData(nameof(InjectedBug.BoundIgnored), "vote", 100)]
    [InlineData(nameof(InjectedBug.BoundWrittenBeforeSync), "false alarm", 20)]
    [InlineData(nameof(InjectedBug.DamagedVoteSkipped), "vote", 100)]
    [InlineData(nameof(InjectedBug.HoleLowersDecidedMark), "vote", 20)]
    [InlineData(nameof(InjectedBug.RepairReportedBeforeSync), "repair", 100)]
    [InlineData(nameof(InjectedBug.RepairSavesOlderSnapshot), "invariant", 200)]
    [InlineData(nameof(InjectedBug.DamageNotReported), "liveness", 50)]
    [InlineData(nameof(InjectedBug.AcceptMarksOwnSlotDecided), "decided", 20)]
    [InlineData(nameof(InjectedBug.JournalReturnsUndecided), "fetched", 100)]
    [InlineData(nameof(InjectedBug.SnapshotOfNewestState), "history retention", 50)]
    [InlineData(nameof(InjectedBug.RenewalWithoutMajority), "lease reply", 1000, 243)]
    [InlineData(nameof(InjectedBug.RenewalAfterRevocation), "early expiry", 400)]
    [InlineData(nameof(InjectedBug.LeaseDeadlinesInherited), "early expiry", 20)]
    [InlineData(nameof(InjectedBug.LeaderPauseShortensLeases), "early expiry", 200)]
    [InlineData(nameof(InjectedBug.LeasesCheckedOnlyAtHeartbeat), "late expiry", 200)]
    [InlineData(nameof(InjectedBug.DeadlinesKnownOnlyToLeader), "late expiry", 200)]
    [InlineData(nameof(InjectedBug.LeaseCountedFromReply), "late loss detection", 50)]
    [InlineData(nameof(InjectedBug.LeaseLostWithoutMargin), "late loss detection", 200)]
    [InlineData(nameof(InjectedBug.ForeignMembersCopied), "voters", 50)]
    [InlineData(nameof(InjectedBug.InvalidMessagesAccepted), "one batch per slot", 50)]
    [InlineData(nameof(InjectedBug.UnsupportedFormatAdvertised), "format", 100)]
    [InlineData(nameof(InjectedBug.ClockReadOnlyAtStartup), "time", 20)]
    [InlineData(nameof(InjectedBug.PreVoteIgnoresLeader), "leader stickiness", 20)]
    [InlineData(nameof(InjectedBug.ReadReliesOnElectionTimeout), "linearizable read", 800, 753)]
    [InlineData(nameof(InjectedBug.HeartbeatIntervalNotAnnounced), "stable leader", 20)]
    [InlineData(nameof(InjectedBug.PolicyDiffersByNode), "liveness", 5)]
    [InlineData(nameof(InjectedBug.TakesOverWithoutOffer), "transfer", 5)]
    [InlineData(nameof(InjectedBug.SendQueueNotCounted), "memory budget", 150, 35)]
    [InlineData(nameof(InjectedBug.EveryPageFetchesAnother), "catch-up traffic", 10)]
    [InlineData(nameof(InjectedBug.LogNotRetainedForCopy), "catch-up traffic", 20)]
    [InlineData(nameof(InjectedBug.DiskBacklogIgnored), "memory budget", 100)]
    [InlineData(nameof(InjectedBug.HungDiskNotReported), "hung leader", 150)]
    [InlineData(nameof(InjectedBug.TimeoutsNeverGrow), "election convergence", 30)]
    [InlineData(nameof(InjectedBug.ReplyFreesEarlierRequests), "stalled queue", 30)]
    [InlineData(nameof(InjectedBug.StalledConnectionKept), "stalled connection", 50)]
    [InlineData(nameof(InjectedBug.SnapshotOmitsVersions), "versions", 20)]
    [InlineData(nameof(InjectedBug.VoteReportedBeforeSync), "decided", 50)]
    [InlineData(nameof(InjectedBug.OwnVoteCountedBeforeSync), "decided", 50)]
    [InlineData(nameof(InjectedBug.LeaseReplyPrecedesReportedSlots), "lease reply", 200)]
    [InlineData(nameof(InjectedBug.RenewalOvertakesRevocation), "lease reply", 50)]
    [InlineData(nameof(InjectedBug.RenewalWaitsForUnrelatedSlots), "stalled followers", 20)]
    [InlineData(nameof(InjectedBug.LeaderReadPrecedesReportedSlots), "linearizable read", 100)]
    [InlineData(nameof(InjectedBug.MemoryNodeLooksDurable), "durable votes", 100)]
    [InlineData(nameof(InjectedBug.ZeroTimeoutHandsOver), "fixed votes", 150)]
    [InlineData(nameof(InjectedBug.ErasureNotResumed), "erasure", 30)]
    public void Checkers_InjectedBug_CaughtWithinSeeds(string name, string check, int seeds, int firstSeed = 1)
    {
        var bug = Enum.Parse<InjectedBug>(name);
        var order = Enumerable.Range(1, seeds).OrderBy(seed => seed < firstSeed);

        var earlier = order.Select(seed => SimRun.Run((ulong)seed, bug)).TakeWhile(result => result.Check != check).ToList();

        var others = earlier.Where(result => result.Check is not null).DistinctBy(result => result.Check);
        output.WriteLine($"other checks: {string.Join(", ", others.Select(other => $"'{other.Check}' in seed {other.Seed}"))}");
        Assert.True(earlier.Count < seeds, $"the check '{check}' missed {bug} in seeds 1 to {seeds}");
        output.WriteLine($"caught in seed {order.ElementAt(earlier.Count)}");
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
