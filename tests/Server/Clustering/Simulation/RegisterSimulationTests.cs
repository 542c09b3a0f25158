using Orleans.Doozer.Consensus;
using Xunit.Abstractions;

namespace Orleans.Doozer.Clustering.Tests.Simulation;

public sealed class RegisterSimulationTests(ITestOutputHelper output)
{
    private const ulong QuickSeeds = 200;

    private static readonly ulong Seeds = ulong.Parse(
        Environment.GetEnvironmentVariable("DOOZER_SIM_SEEDS") ?? "2000", System.Globalization.CultureInfo.InvariantCulture);

    [Fact]
    public void Register_FaultsCrashesAndSetChanges_IsOneChainAndLosesNothing() => RequireNoViolation(QuickSeeds);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void Register_ThousandsOfSeeds_IsOneChainAndLosesNothing() => RequireNoViolation(Seeds);

    [Fact]
    public void Register_SameSeed_ReplaysTheSameHistory()
    {
        var (first, second) = (Run(7, Variant.Shipping), Run(7, Variant.Shipping));

        Assert.Equal((first.Reads, first.Changes, first.SetChanges), (second.Reads, second.Changes, second.SetChanges));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void InjectedBug_PromiseForgottenAtRestart_IsCaught() =>
        Caught(Variant.Shipping with { Recover = votes => votes with { Promised = votes.AcceptedBallot } });

    [Fact]
    public void InjectedBug_AcceptedValueForgottenAtRestart_IsCaught() =>
        Caught(Variant.Shipping with { Recover = votes => votes.Node == NodeId.Parse("N0") ? votes : votes with { AcceptedBallot = Ballot.Zero, Accepted = null } });

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void InjectedBug_ReplyBeforeSync_IsCaught() => Caught(Variant.Shipping with { RepliesAfterSync = false });

    [Fact]
    public void InjectedBug_ForgedRequestsAccepted_IsCaught() => Caught(Variant.Shipping with { RejectsForgedRequests = false });

    [Fact]
    public void InjectedBug_QuorumOneShort_IsCaught() => Caught(Variant.Shipping with { Proposer = self => new QuorumOneShort(self) });

    [Fact]
    public void InjectedBug_HighestAcceptedValueIgnored_IsCaught() => Caught(Variant.Shipping with { Proposer = self => new HighestAcceptedValueIgnored(self) });

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void InjectedBug_SecondWriteOfASetChangeSkipped_IsCaught() =>
        Caught(Variant.Shipping with { Proposer = self => new SecondWriteSkipped(self) }, firstSeed: 1320);

    private void RequireNoViolation(ulong count)
    {
        // Each value of DOOZER_TEST_SEED selects its own range of seeds.
        var first = ((ulong)(TestSeed.Value - 1) << 32) + 1;
        var (reads, changes, setChanges) = (0UL, 0UL, 0UL);
        for (var seed = first; seed < first + count; seed++)
        {
            var history = Run(seed, Variant.Shipping);
            Assert.True(history.Violation is null, $"seed {seed}: {history.Violation}");
            reads += (ulong)history.Reads;
            changes += (ulong)history.Changes;
            setChanges += (ulong)history.SetChanges;
        }

        output.WriteLine($"{count} seeds: {reads} reads, {changes} changes, of them {setChanges} of the acceptor set");

        // A run in which nothing succeeds proves nothing.
        Assert.True(reads > 5 * count && changes > 10 * count && setChanges > 2 * count, "too few operations completed");
    }

    /// <param name="firstSeed">A seed that is known to catch a rare bug. If it is outdated, the search only takes longer.</param>
    private void Caught(Variant variant, ulong firstSeed = 1)
    {
        foreach (var seed in Enumerable.Range(1, (int)Seeds).Select(seed => (ulong)seed).OrderBy(seed => seed < firstSeed))
        {
            if (Run(seed, variant).Violation is { } violation)
            {
                output.WriteLine($"caught at seed {seed}: {violation}");
                return;
            }
        }

        Assert.Fail($"the injected bug was not caught within {Seeds} seeds");
    }

    private static History Run(ulong seed, Variant variant)
    {
        var simulation = new RegisterSimulation(seed, variant);
        try
        {
            simulation.Run();
        }
        catch (InvariantViolationException exception)
        {
            simulation.History.Break(exception.Message);
        }

        return simulation.History;
    }

    private sealed class QuorumOneShort(RegisterPeer self) : RegisterProposer(self)
    {
        protected override bool IsReached(Quorum quorum) =>
            quorum.Configuration.Voters.Count(quorum.Has) >= Math.Max(1, quorum.Configuration.QuorumSize - 1);
    }

    private sealed class HighestAcceptedValueIgnored(RegisterPeer self) : RegisterProposer(self)
    {
        protected override bool IsBetter(Ballot held, Ballot offered) => true;
    }

    private sealed class SecondWriteSkipped(RegisterPeer self) : RegisterProposer(self)
    {
        protected override bool MayChangeAcceptors(bool decidedUnderItsOwnSet) => true;
    }
}
