using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Distinguishes a quiet store from a partitioned node while a command waits. Such a node keeps a wait open, but it fails a
/// linearizable read. The transport then moves to another address, if there is one.
/// </summary>
internal sealed class QuorumCheck(RawCaller caller, TimeSpan outageTimeout, TimeProvider time)
{
    /// <summary>How long a command waits without an answer before each check.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private volatile Outage? _outage;

    /// <summary>Gets or sets the callback for the first failed check of an outage.</summary>
    internal Action Lost { get; set; } = static () => { };

    /// <summary>Creates the error of a wait that has failed for lack of a quorum.</summary>
    internal static CommandException CreateError(string failure = "cannot tell whether the store has changed") => new(
        $"{failure}, because no node that was tried reaches a quorum; "
        + "run 'doozer status', and check that the URI lists all nodes with ca=");

    /// <summary>Marks the end of an outage.</summary>
    internal void Reset() => _outage = null;

    /// <summary>Sends one linearizable read. If it succeeds, the node has every acknowledged write.</summary>
    internal async Task<bool> HasQuorumAsync(CancellationToken cancellationToken)
    {
        var read = new Request { Verb = DoozerVerb.Read, Value = new ReadCall { Kind = ReadKind.Position }.ToByteString() };
        Response response = await caller.ProbeAsync(read, cancellationToken);
        return TcpMessages.ToStatus(response).Error != DoozerErrorCode.Unavailable;
    }

    /// <summary>Checks the quorum once, and returns false if the checks have failed for the outage timeout.</summary>
    internal async Task<bool> MayWaitAsync(CancellationToken cancellationToken)
    {
        long started = time.GetTimestamp();
        if (await HasQuorumAsync(cancellationToken))
        {
            Reset();
            return true;
        }

        if (_outage is { } outage)
        {
            return time.GetElapsedTime(outage.StartedAt) < outageTimeout;
        }

        _outage = new(started);
        Lost();
        return true;
    }

    private sealed record Outage(long StartedAt);
}
