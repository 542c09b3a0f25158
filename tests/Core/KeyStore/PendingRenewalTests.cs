using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests which of the leader's unapplied slots a lease request waits for.</summary>
public sealed class PendingRenewalTests
{
    private const string OwnFile = "/ctl/lease/0000000000000007";
    private static readonly LeaseId Own = new(7);
    private static readonly LeaseId Other = new(8);
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private readonly StateMachine _machine = NewMachine();
    private readonly LeaseManager _manager = new(Self);
    private readonly Effects _effects = new();
    private readonly Slot _reported;

    public PendingRenewalTests()
    {
        _machine.Apply(Set(Own.Path, "5000"), Set(Other.Path, "5000"));
        _reported = _machine.Applied.Next;
        Lead();
    }

    private string Replies => string.Join(' ', _effects.Leases.Select(reply => $"{reply.Token}:{reply.RemainingMs?[^1]}"));

    [Theory]
    [InlineData(WriteKind.Set, "/data", false, false)]
    [InlineData(WriteKind.Set, "/ctl/node/A/disk", false, false)]
    [InlineData(WriteKind.Delete, "/ctl/lease/0000000000000008", false, false)]
    [InlineData(WriteKind.Set, OwnFile, false, true)]
    [InlineData(WriteKind.Delete, OwnFile, false, true)]
    [InlineData(WriteKind.Delete, OwnFile, true, true)]
    [InlineData(WriteKind.Append, "/ctl/lease", false, true)]
    [InlineData(WriteKind.Set, "/ctl/cal/1", false, true)]
    public void Request_SlotIsReported_WaitsOnlyIfItMayAffectTheLease(WriteKind kind, string path, bool isElse, bool waits)
    {
        DoozerWrite[] writes = [new(WriteKind.Set, "/first"), new(kind, path)];
        _manager.OnProposed(_reported, [Nop(), new(null, isElse ? new([], [], writes) : new([], writes, []))]);

        Ask(1, [Own]);
        Ask(2, [Own], renews: false);

        Assert.Equal(waits ? "" : "1:5000 2:5000", Replies);
    }

    [Fact]
    public void Renewal_RevocationIsNotReported_Succeeds()
    {
        _manager.OnProposed(_reported, []);
        _manager.OnProposed(_reported.Next, [Delete(OwnFile)]);

        Ask(1, [Own]);

        Assert.Equal("1:5000", Replies);
    }

    [Fact]
    public void Renewal_WaitsForItsRevocation_DelaysNoOther()
    {
        _manager.OnProposed(_reported, [Delete(OwnFile)]);
        Ask(1, [Other, Own]);
        Ask(2, [Other]);

        _machine.Apply(Delete(OwnFile));
        _manager.OnApplied(_machine.Applied, _machine.Leases, 0);
        Complete(0);
        Complete(0);

        Assert.Equal("2:5000 1:-1", Replies);
    }

    [Fact]
    public void Renewal_WaitsForASecond_MustBeRetried()
    {
        Ask(1, [Own]);
        Complete(999);
        Assert.Empty(Replies);

        Complete(1_000);

        Assert.Equal("1:", Replies);
    }

    [Fact]
    public void StepDown_RenewalWaits_RedirectsItAndForgetsTheProposals()
    {
        _manager.OnProposed(_reported, [Delete(OwnFile)]);
        Ask(1, [Own]);

        _manager.StepDown(_effects);
        Lead();
        Ask(2, [Other]);

        Assert.Equal("1:", Replies);
    }

    [Fact]
    public void FindLast_SeveralSlotsAndLeases_ReturnsTheLastUnappliedOneOfEachLease()
    {
        var proposed = new ProposedLeaseWrites();
        proposed.Add(new(1), [Delete(OwnFile), Delete(Other.Path)]);
        proposed.Add(new(2), [Delete(Other.Path)]);
        proposed.Add(new(3), [Nop()]);
        Assert.Equal(new Slot(1), proposed.FindLast([Own], new(3)));

        proposed.OnApplied(new(1));

        Assert.Equal(Slot.Zero, proposed.FindLast([Own], new(3)));
        Assert.Equal(new Slot(2), proposed.FindLast([Other], new(3)));
    }

    [Fact]
    public void StepDown_RenewalWaits_AnswersItOnlyOnce()
    {
        Ask(1, [Own]);
        _manager.StepDown(_effects);
        Lead();

        Complete(1_000);

        Assert.Equal("1:", Replies);
    }

    private void Lead()
    {
        _manager.Begin(_machine.Applied, 0);
        _manager.OnApplied(_machine.Applied, _machine.Leases, 0);
    }

    private void Ask(long token, LeaseId[] leases, bool renews = true)
    {
        _manager.Add(token, new(leases, renews), _machine.Leases, _reported, 0, _effects);
        _manager.TryStart(_reported);
        Complete(0);
    }

    private void Complete(long nowMs) => _manager.Complete([new([Self])], _machine.Leases, nowMs, _effects);
}
