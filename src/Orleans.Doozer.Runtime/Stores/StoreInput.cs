using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>Something for the store's loop.</summary>
internal abstract class StoreInput
{
    /// <summary>The loop has ended: whoever waits is told.</summary>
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

/// <summary>Readers that share a quorum round: posted when the first has come, and again when they gave up.</summary>
internal sealed class ReadInput(Action close) : StoreInput
{
    public TaskCompletionSource Readers { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Under which the replica knows them; 0 before the loop has taken them.</summary>
    public long Token { get; set; }

    /// <summary>The round begins: later readers wait for the one after.</summary>
    public void Close() => close();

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
