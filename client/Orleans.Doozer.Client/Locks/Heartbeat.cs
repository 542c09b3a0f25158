using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>The request that extends a <see cref="Doozer.Validity"/>, as the <see cref="LeaseKeeper"/> sends it.</summary>
internal abstract class Heartbeat(Validity validity, TimeSpan interval)
{
    // A renewal is overdue at 30% of the TTL, which leaves half of the TTL to find a node that answers.
    private const double OverdueFactor = 1.2;

    public Validity Validity => validity;

    /// <summary>Gets the usual time between two confirmations.</summary>
    public TimeSpan Interval => interval;

    public TimeSpan UntilOverdue => (interval * OverdueFactor) - validity.Age;

    public abstract Request CreateRequest();

    /// <summary>Determines from a successful response whether the lease or the file still exists.</summary>
    public abstract bool IsConfirmedBy(Response response);

    /// <summary>Renews a lease.</summary>
    public sealed class Renewal(LeaseId lease, Validity validity, TimeSpan interval) : Heartbeat(validity, interval)
    {
        public override Request CreateRequest() =>
            new() { Verb = DoozerVerb.Lease, Value = new LeaseCall { Prolong = true, Leases = { lease.Value } }.ToByteString() };

        public override bool IsConfirmedBy(Response response) =>
            LeaseAnswer.Parser.ParseFrom(response.Value).RemainingMs is [>= 0];
    }

    /// <summary>Checks that the file of a lock or a claim is unchanged.</summary>
    public sealed class Ownership(string path, Revision token, Validity validity, TimeSpan interval)
        : Heartbeat(validity, interval)
    {
        public override Request CreateRequest() => new()
        {
            Verb = DoozerVerb.Read,
            Value = TcpMessages.ToCall(ReadKind.File, new(path, DoozerRead.Linearizable)).ToByteString(),
        };

        public override bool IsConfirmedBy(Response response) =>
            ReadAnswer.Parser.ParseFrom(response.Value).Files is [var file] && file.Rev == token.Value;
    }
}
