using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class LeaseManagerTests
{
    private static readonly LeaseId Id = new(7);
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Other = NodeId.Parse("OTHER");
    private static readonly VotingConfiguration[] Voters = [new([Self, Other, NodeId.Parse("THIRD")])];
    private readonly StateMachine _machine = NewMachine();
    private readonly LeaseManager _manager = new(Self);
    private readonly Effects _effects = new();
    private long _nowMs;

    public LeaseManagerTests()
    {
        _manager.Begin(Slot.Zero, 0);
        _manager.OnApplied(Slot.Zero, _machine.Leases, 0);
        _machine.Apply(Set(Id.Path, "1000"));
        _manager.OnApplied(_machine.Applied, _machine.Leases, 0);
    }

    [Fact]
    public void Tick_BeforeALeaseExpires_KeepsIt()
    {
        Assert.Empty(TickTo(999));
        Assert.Equal(Id.Path, Assert.Single(Assert.Single(TickTo(1010)).Transaction.Then).Path);
    }

    [Fact]
    public void Renewal_BeforeAMajorityConfirmed_DoesNotExtendTheLease()
    {
        TickTo(500);
        SendRequest(1, renew: true);

        Assert.Empty(_effects.Leases);
        Assert.Single(TickTo(1010));
    }

    [Fact]
    public void Renewal_ConfirmedByAMajority_RestoresTheFullTtl()
    {
        TickTo(500);
        SendRequest(1, renew: true);
        Confirm(_manager.Round);

        Assert.Equal([1000], Assert.Single(_effects.Leases).RemainingMs!);
        Assert.Empty(TickTo(1490));
        Assert.Single(TickTo(1510));
    }

    [Fact]
    public void Renewal_ConfirmedInAnEarlierRound_Waits()
    {
        SendRequest(1, renew: true);
        Confirm(_manager.Round);
        SendRequest(2, renew: true);
        Confirm(_manager.Round - 1);

        Assert.Equal([1L], _effects.Leases.Select(answer => answer.Token));
    }

    [Fact]
    public void Renewal_AfterExpiryWasProposed_IsTooLate()
    {
        Assert.Single(TickTo(1010));
        SendRequest(1, renew: true);
        Confirm(_manager.Round);

        Assert.Equal([-1], Assert.Single(_effects.Leases).RemainingMs!);
    }

    [Fact]
    public void Tick_AfterANodePause_ExtendsTheLeaseByThePause()
    {
        TickTo(500);
        _nowMs += 60_000;

        Assert.Empty(TickTo(_nowMs + 340));
        Assert.Single(TickTo(_nowMs + 20));
    }

    [Fact]
    public void Tick_AfterOnlyTheClockPaused_ExtendsTheLeaseByTheWholePause()
    {
        TickTo(500);
        _manager.Tick(_machine.Leases, mayExpire: true, _nowMs);
        _nowMs += 60_000;

        Assert.Empty(TickTo(_nowMs + 490));
        Assert.Single(TickTo(_nowMs + 20));
    }

    /// <summary>Models a machine that is short of CPU time.</summary>
    [Theory]
    [InlineData(151, 1_100)]
    [InlineData(300, 2_100)]
    public void Tick_AlwaysLate_StillExpiresTheLease(int everyMs, int byMs)
    {
        var ends = 0;
        for (var nowMs = everyMs; nowMs <= byMs; nowMs += everyMs)
        {
            ends += _manager.Tick(_machine.Leases, mayExpire: true, nowMs).Count;
        }

        Assert.Equal(1, ends);
    }

    [Fact]
    public void Renewal_FirstInputAfterANodePause_GrantsExactlyTheFullTtl()
    {
        TickTo(500);
        _nowMs += 60_000;
        SendRequest(1, renew: true);
        Confirm(_manager.Round);

        Assert.Empty(TickTo(_nowMs + 990));
        Assert.Single(TickTo(_nowMs + 20));
    }

    [Fact]
    public void NewLeader_BeforeApplyingRecoveredSlots_GrantsNoTime()
    {
        _manager.StepDown(_effects);
        _manager.Begin(_machine.Applied.Next, 500);
        _manager.OnApplied(_machine.Applied, _machine.Leases, 500);
        SendRequest(1, renew: true);
        Assert.Equal(0, _manager.Round);

        // The recovered slot expires the lease.
        _machine.Apply(Delete(Id.Path));
        _manager.OnApplied(_machine.Applied, _machine.Leases, 510);
        Assert.True(_manager.TryStart(reported: Slot.Zero));
        Confirm(_manager.Round);

        Assert.Equal([-1], Assert.Single(_effects.Leases).RemainingMs!);
    }

    [Fact]
    public void NewLeader_LeaseHasNearlyExpired_GrantsTheFullTtl()
    {
        TickTo(900);
        _manager.StepDown(_effects);
        _manager.Begin(_machine.Applied, 900);
        _manager.OnApplied(_machine.Applied, _machine.Leases, 900);

        Assert.Empty(TickTo(1890));
        Assert.Single(TickTo(1910));
    }

    [Fact]
    public void StepDown_WithPendingRequests_RedirectsThem()
    {
        SendRequest(1, renew: true);
        SendRequest(2, renew: true);

        _manager.StepDown(_effects);
        SendRequest(3, renew: false);

        Assert.Equal([(1L, true), (2L, true), (3L, true)], _effects.Leases.Select(answer => (answer.Token, answer.RemainingMs is null)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Request_RevocationIsReportedButNotApplied_WaitsForIt(bool renew)
    {
        SendRequest(1, renew, reported: _machine.Applied.Next);
        Confirm(_manager.Round);
        Assert.Empty(_effects.Leases);

        _machine.Apply(Delete(Id.Path));
        _manager.OnApplied(_machine.Applied, _machine.Leases, _nowMs);
        _manager.Complete(Voters, _machine.Leases, _nowMs, _effects);

        Assert.Equal([-1], Assert.Single(_effects.Leases).RemainingMs!);
    }

    [Fact]
    public void Query_WithoutARenewal_IsAnsweredAtOnceAndExtendsNothing()
    {
        TickTo(400);

        SendRequest(1, renew: false, reported: _machine.Applied);

        Assert.Equal([600], Assert.Single(_effects.Leases).RemainingMs!);
        Assert.False(_manager.TryStart(Slot.Zero));
    }

    [Fact]
    public void Renewal_ConfirmationOfThePreviousRoundIsRepeated_Waits()
    {
        SendRequest(1, renew: true);
        var previous = _manager.Round;
        Confirm(previous);
        SendRequest(2, renew: true);

        Confirm(previous);

        Assert.Single(_effects.Leases);
        Assert.True(_manager.Round > previous);
    }

    [Fact]
    public void Renewal_DuringAReconfiguration_NeedsAMajorityOfTheNextVotersToo()
    {
        SendRequest(1, renew: true);
        _manager.OnConfirmed(Other, _manager.Round);

        _manager.Complete([.. Voters, new([Self, NodeId.Parse("NEW")])], _machine.Leases, _nowMs, _effects);

        Assert.Empty(_effects.Leases);
    }

    [Fact]
    public void FormerLeader_WithRequestsAndLeases_NeitherAnswersAgainNorExpiresAnything()
    {
        SendRequest(1, renew: true);
        SendRequest(2, renew: true);
        _manager.StepDown(_effects);
        _manager.StepDown(_effects);
        _machine.Apply(Set(new LeaseId(8).Path, "1000"));
        _manager.OnApplied(_machine.Applied, _machine.Leases, _nowMs);

        Assert.Equal(2, _effects.Leases.Count);
        Assert.Empty(TickTo(2_000));
    }

    [Fact]
    public void Lease_OtherSlotsAreApplied_IsNotExtended()
    {
        TickTo(900);
        _machine.Apply(Nop());
        _manager.OnApplied(_machine.Applied, _machine.Leases, _nowMs);

        Assert.Single(TickTo(1_000));
    }

    [Fact]
    public void Expiry_LeaseIsGrantedAgainBeforeItApplies_KeepsTheLease()
    {
        var expiry = Assert.Single(TickTo(1_000));

        Assert.Equal(DoozerErrorCode.RevisionMismatch, _machine.Apply(Set(Id.Path, "1000"), expiry)[1].Error);
    }

    private void SendRequest(long token, bool renew, Slot reported = default)
    {
        _manager.Add(token, new LeaseRequest([Id], renew), _machine.Leases, reported, _nowMs, _effects);
        _manager.TryStart(reported);
    }

    private void Confirm(long round)
    {
        _manager.OnConfirmed(Other, round);
        _manager.Complete(Voters, _machine.Leases, _nowMs, _effects);
    }

    private List<Command> TickTo(long nowMs)
    {
        var ends = new List<Command>();
        while (_nowMs < nowMs)
        {
            _nowMs = Math.Min(_nowMs + 10, nowMs);
            ends.AddRange(_manager.Tick(_machine.Leases, mayExpire: true, _nowMs));
        }

        return ends;
    }
}
