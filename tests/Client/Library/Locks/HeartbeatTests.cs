using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Client.Tests.Locks;

public sealed class HeartbeatTests : LockTest
{
    [Fact]
    public void UntilOverdue_NoConfirmation_IsZeroAfter120PercentOfTheInterval()
    {
        var heartbeat = CreateRenewal();

        AssertExactlyAfter(Seconds(12), () => heartbeat.UntilOverdue <= TimeSpan.Zero);
    }

    [Fact]
    public void Request_OfARenewal_RenewsItsLease()
    {
        var request = CreateRenewal().CreateRequest();

        Assert.Equal(DoozerVerb.Lease, request.Verb);
        Assert.Equal(new LeaseCall { Prolong = true, Leases = { 7 } }, LeaseCall.Parser.ParseFrom(request.Value));
    }

    [Fact]
    public void Request_OfAnOwnership_IsALinearizableRead()
    {
        var request = CreateOwnership().CreateRequest();

        var call = ReadCall.Parser.ParseFrom(request.Value);
        Assert.Equal((DoozerVerb.Read, ReadKind.File, "/f"), (request.Verb, call.Kind, call.Path));
        Assert.Equal((int)DoozerRead.Linearizable.Consistency, call.Consistency);
    }

    [Theory]
    [InlineData(true, 1000)]
    [InlineData(true, 0)]
    [InlineData(false, -1)]
    [InlineData(false)]
    public void Renewal_IsAnswered_IsConfirmedOnlyByALiveLease(bool isConfirmed, params int[] remainingMs)
    {
        var answer = new LeaseAnswer { RemainingMs = { remainingMs } };

        Assert.Equal(isConfirmed, CreateRenewal().IsConfirmedBy(new() { Value = answer.ToByteString() }));
    }

    [Theory]
    [InlineData(true, 7)]
    [InlineData(false, 6)]
    [InlineData(false, 8)]
    [InlineData(false)]
    public void Ownership_IsAnswered_IsConfirmedOnlyByItsRevision(bool isConfirmed, params int[] revisions)
    {
        var answer = new ReadAnswer { Files = { revisions.Select(revision => new FileState { Rev = revision }) } };

        Assert.Equal(isConfirmed, CreateOwnership().IsConfirmedBy(new() { Value = answer.ToByteString() }));
    }

    private Heartbeat.Renewal CreateRenewal() => new(new(7), new(Ttl, Time.GetTimestamp(), Time), Seconds(10));

    private Heartbeat.Ownership CreateOwnership() => new("/f", new(7), new(Ttl, Time.GetTimestamp(), Time), Seconds(10));
}
