using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>A write that this node has received and whose outcome is not known yet.</summary>
/// <param name="command">The encoded command.</param>
/// <param name="deadlineMs">The time after which it is no longer retried.</param>
/// <param name="onCompleted">Called once, with the command's size, when the write completes.</param>
/// <remarks>
/// Continuations of its task run inline in the forwarder's call, so the replies of a batch do not need one work item each.
/// </remarks>
internal sealed class PendingWrite(byte[] command, long deadlineMs, Action<int> onCompleted) : TaskCompletionSource<WriteReply>
{
    private static readonly string FullLease =
        $"the lease already has the limit of {LeaseId.MaxFiles} files; nothing was changed; "
        + "all locks of a client share one lease, so release some, or use another client or lease";

    private int _finished;

    public byte[] Command => command;

    /// <summary>Gets the command's request ID, or null for a write of the node itself.</summary>
    public RequestId? Id { get; init; }

    public long DeadlineMs => deadlineMs;

    /// <summary>Gets or sets whether a leader may have proposed it. If so, abandoning it makes its outcome unknown.</summary>
    public bool MayBeApplied { get; set; }

    /// <summary>
    /// Completes the write with the leader's result. <paramref name="atLeader"/> specifies whether this node is that leader.
    /// </summary>
    public void Complete(CommandResult result, bool atLeader)
    {
        if (result.Error == DoozerErrorCode.OutcomeUnknown)
        {
            Fail(result.Error, "the store no longer knows whether the first attempt succeeded, because the retry came too late "
                + "or the cluster was recovered or restored; read the file to find out");
            return;
        }

        // A lease's limit is the only one that the state machine applies. The others reject a write before it is proposed.
        var detail = result.Error == DoozerErrorCode.LimitExceeded ? FullLease : null;
        Finish(new WriteReply(result.Error, detail, result.Revision, result.Slot.Value, atLeader) { TimeMs = result.TimeMs });
    }

    /// <summary>Fails the write without another retry.</summary>
    /// <param name="error">The error to report if no attempt can have succeeded.</param>
    /// <param name="detail">The message for that error.</param>
    /// <param name="badDisks">Describes full disks, or null if none is known. Its remedy applies whatever the outcome.</param>
    /// <param name="isFull">Whether the cause of the error is a lack of room.</param>
    public void Abandon(DoozerErrorCode error, string detail, string? badDisks = null, bool isFull = false)
    {
        if (MayBeApplied)
        {
            const string Unknown = "an unanswered attempt may have been applied; read the file to find out";
            Fail(DoozerErrorCode.OutcomeUnknown, badDisks is null ? Unknown : $"{badDisks}; free space there; {Unknown}");
        }
        else
        {
            Finish(new WriteReply(error, detail, default, 0) { IsFull = isFull });
        }
    }

    private void Fail(DoozerErrorCode error, string detail) => Finish(new WriteReply(error, detail, default, 0));

    private void Finish(WriteReply reply)
    {
        // Release the capacity first, because the caller may send its next write before SetResult returns.
        if (Interlocked.Exchange(ref _finished, 1) == 0)
        {
            onCompleted(command.Length);
            SetResult(reply);
        }
    }
}
