using System.Text.RegularExpressions;
using Orleans.Doozer.Testing;

namespace Orleans.Doozer.ClientSimulation;

/// <summary><see cref="ClientSimulationTests"/> shows that the same seeds pass without a bug.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class InjectedBugTests
{
    private const int Seeds = 20;

    // An early resume shows only in a watch that reads the history right after a matching change, which is rare.
    private const int SeedsForEarlyResume = 40;

    // The check that must catch each bug, and a part of its message.
    private static readonly Dictionary<InjectedBug, (string Check, string Violation)> Expected = new()
    {
        [InjectedBug.LeaseCountedFromReply] = (nameof(LockCheck), "Lost is not canceled"),
        [InjectedBug.LeaseTtlOverestimated] = (nameof(LockCheck), "Lost is not canceled"),
        [InjectedBug.FencingConditionOmitted] = (nameof(LockCheck), "was accepted after that entry was deleted"),
        [InjectedBug.WatchResumesOneRevisionLate] = (nameof(WatchCheck), "instead of"),
        [InjectedBug.WatchResumesOneRevisionEarly] = (nameof(WatchCheck), "instead of"),
        [InjectedBug.ProbeTimeoutUncapped] = (nameof(WatchCheck), "has not received revision"),
        [InjectedBug.RunNotAwaited] = (nameof(JobCheck), "its work is not complete"),
        [InjectedBug.CanceledRunRecordedAsEnded] = (nameof(JobCheck), "its work is not complete"),
        [InjectedBug.MissedDueTimesDropped] = (nameof(JobCheck), "a run starts with the due time"),
        [InjectedBug.StoreTimeOverestimated] = (nameof(JobCheck), "s early"),
        [InjectedBug.ClaimNotRenewed] = (nameof(ClaimCheck), "which is healthy"),
        [InjectedBug.DeadlineNeverExpires] = (nameof(ConnectionCheck), "has not ended"),
        [InjectedBug.ClosedConnectionNotReported] = (nameof(ConnectionCheck), "did not reach a healthy node"),
        [InjectedBug.SentWriteReportedAsUnsent] = (nameof(ConnectionCheck), "was applied, although"),
        [InjectedBug.ClusterIdIgnored] = (nameof(ConnectionCheck), "mixes the clusters"),
        [InjectedBug.RoutesNeverSpread] = (nameof(Scenario), "have not left a hanging node"),
        [InjectedBug.RetriesUnlimited] = (nameof(Scenario), "retries sustain the overload"),
        [InjectedBug.RetryNotDelayed] = (nameof(RetryCheck), "before its backoff"),
        [InjectedBug.RetryNotStored] = (nameof(RetryCheck), "was not retried"),
        [InjectedBug.CancellationIgnored] = (nameof(RetryCheck), "ignored its cancellation"),
        [InjectedBug.ItemTakenUnconditionally] = (nameof(RecipeCheck), "was delivered twice"),
        [InjectedBug.AdditionRepeated] = (nameof(RecipeCheck), "the counter is"),
        [InjectedBug.PageEndsTransaction] = (nameof(StateCheck), "saw a part of the transaction"),
        [InjectedBug.PushedPagesIgnored] = (nameof(WatchCheck), "instead of"),
        [InjectedBug.PageNumbersIgnored] = (nameof(WatchCheck), "instead of"),
        [InjectedBug.PageCountIgnored] = (nameof(WatchCheck), "instead of"),
        [InjectedBug.OwnEntryNotVerified] = (nameof(GrantCheck), "was deleted while it waited"),
        [InjectedBug.BarrierIgnoresLostLease] = (nameof(Scenario), "still blocked at a barrier"),
        [InjectedBug.PausedRunNotRepeated] = (nameof(TurnCheck), "is still pending"),
        [InjectedBug.ProbeNeedsNoMajority] = (nameof(AvailabilityCheck), "although a majority serves"),
        [InjectedBug.OnlyNearestPredecessorWatched] = (nameof(Scenario), "is stranded"),
        [InjectedBug.PredecessorNotCounted] = (nameof(LockCheck), "too many holders"),
        [InjectedBug.CommandRepeatsItsWrite] = (nameof(CommandCheck), "but was applied at"),
        [InjectedBug.QuorumCheckIsLocal] = (nameof(CommandCheck), "has timed out without the change"),
        [InjectedBug.PollSkipsARevision] = (nameof(CommandCheck), "has skipped or repeated a change"),
    };

    private static readonly string[] Names = [.. Enum.GetNames<InjectedBug>().Except([nameof(InjectedBug.None)])];

    // One process runs all bugs, because starting it takes longer than catching a bug.
    private static readonly Lazy<Task<(int ExitCode, string Output)>> Sweep =
        new(() => SimulationProcess.RunAsync($"--seeds {SeedsForEarlyResume} --bug {string.Join(' ', Names)}"));

    public static TheoryData<string> Bugs => [.. Names];

    [Theory]
    [MemberData(nameof(Bugs))]
    public async Task Bug_InTheShippingClient_IsCaughtFirstByItsCheck(string bug)
    {
        var (exitCode, output) = await Sweep.Value;

        var failure = Regex.Match(output, $@"with {bug}: seed (?<seed>\d+) failed in (?<check>\w+) at (?<violation>.*)");
        var (check, violation) = Expected[Enum.Parse<InjectedBug>(bug)];
        var seeds = bug == nameof(InjectedBug.WatchResumesOneRevisionEarly) ? SeedsForEarlyResume : Seeds;
        var isCaught = int.TryParse(failure.Groups["seed"].Value, out var seed) && seed <= seeds;
        Assert.True(isCaught, $"no check caught {bug} within {seeds} seeds:\n{output}");
        Assert.True(failure.Groups["check"].Value == check, $"{check} did not catch {bug} first: {failure.Value}");
        Assert.Contains(violation, failure.Groups["violation"].Value, StringComparison.Ordinal);
        Assert.Equal(1, exitCode);
    }
}
