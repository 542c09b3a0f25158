using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>An input for a step of the replica.</summary>
internal abstract class StoreInput
{
    /// <summary>Notifies the waiting caller that no step will answer it.</summary>
    public virtual void Abandon()
    {
    }

    protected static DoozerUnavailableException Stopped() => new("this node has stopped; use another one");
}

/// <summary>A message of a peer or of this node itself, with whoever waits for its answer, if it has one.</summary>
internal sealed class MessageInput(
    NodeId from, Message message, TaskCompletionSource<Message>? caller, PeerQueue.Share? share = null, long bytes = 0) : StoreInput
{
    public NodeId From => from;

    public Message Message => message;

    public TaskCompletionSource<Message>? Caller => caller;

    /// <summary>It waits no longer.</summary>
    public void Taken()
    {
        if (share is not null)
        {
            PeerQueue.Leave(share, bytes);
        }
    }

    public override void Abandon() => caller?.TrySetException(Stopped());
}

/// <summary>Commands to propose, in one call that is answered when the fate of all is known.</summary>
internal sealed class ProposeInput(byte[][] commands) : StoreInput
{
    private readonly TaskCompletionSource<ProposeReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CommandResult[] _results = new CommandResult[commands.Length];
    private int _open = commands.Length;

    public byte[][] Commands => commands;

    public Task<ProposeReply> Task => _reply.Task;

    public void Complete(int index, CommandCompletion completion)
    {
        _results[index] = new CommandResult(
            completion.Fate, completion.Outcome.Error, completion.Outcome.Revision, completion.Slot, completion.Outcome.TimeMs);
        if (--_open == 0)
        {
            _reply.TrySetResult(new ProposeReply(_results));
        }
    }

    /// <summary>What was not answered may or may not happen.</summary>
    public override void Abandon()
    {
        for (var i = 0; i < _results.Length && _open > 0; i++)
        {
            if (_results[i] == default)
            {
                _results[i] = new CommandResult(CommandFate.Unknown, default, default, default);
            }
        }

        _reply.TrySetResult(new ProposeReply(_results));
    }
}

/// <summary>A request about leases; completes with what <see cref="LeaseAnswer"/> says.</summary>
internal sealed class LeaseInput(LeaseRequest request) : StoreInput
{
    public LeaseRequest Request => request;

    public TaskCompletionSource<int[]?> Reply { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public override void Abandon() => Reply.TrySetResult(null);
}

/// <summary>Reads that share a quorum round. It is posted for the first read, and again if the reads time out.</summary>
internal sealed class ReadInput : StoreInput
{
    private int _isClosed;

    public TaskCompletionSource Readers { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets or sets the replica's token for these reads, which is 0 until a step takes the input.</summary>
    public long Token { get; set; }

    /// <summary>Gets whether a read may still join, because the round has not begun.</summary>
    public bool IsOpen => Volatile.Read(ref _isClosed) == 0;

    /// <summary>Excludes later reads. It is a full fence, so that every thread sees it before the round reads any vote.</summary>
    public void Close() => Interlocked.Exchange(ref _isClosed, 1);

    public override void Abandon() => Readers.TrySetException(Stopped());
}

/// <summary>Time passes.</summary>
internal sealed class TickInput : StoreInput
{
    public static TickInput Instance { get; } = new();
}

/// <summary>Something that happens to the replica now and then.</summary>
internal sealed class ActionInput(Action<Replica, long, Effects> run) : StoreInput
{
    public void Run(Replica replica, long nowMs, Effects effects) => run(replica, nowMs, effects);
}

/// <summary>Who leads.</summary>
/// <param name="Node">The leader; none when nobody is known to lead.</param>
/// <param name="Ballot">Its ballot.</param>
/// <param name="Source">Owned by the host, which cancels it when this is no longer so.</param>
internal sealed record LeaderView(NodeId Node, Ballot Ballot, CancellationTokenSource Source)
{
    /// <summary>Cancelled when this is no longer so.</summary>
    public CancellationToken Changed { get; } = Source.Token;

    /// <summary>The timestamp at which this became so; null for the view that a host starts with.</summary>
    public long? Since { get; init; }
}

/// <summary>How the replica stands.</summary>
internal sealed record ReplicaStatus(
    bool HasJoined, Slot Applied, Slot Decided, Slot Accepted, Ballot Promised, IReadOnlyList<NodeId> Voters, bool IsVoter, bool IsBehind)
{
    public static ReplicaStatus Empty { get; } = new(false, Slot.Zero, Slot.Zero, Slot.Zero, Ballot.Zero, [], false, false);
}
