using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>An input for a step of the replica.</summary>
internal abstract class StoreInput
{
    /// <summary>Releases the input's resources, and notifies the waiting caller that no step will answer it.</summary>
    public virtual void Abandon()
    {
    }

    protected static DoozerUnavailableException Stopped() => new("this node's replica has stopped; use another node");
}

/// <summary>A message from a peer or from this node, with the caller that waits for its reply, if any.</summary>
internal sealed class MessageInput(
    NodeId from, Message message, TaskCompletionSource<Message>? caller, PeerQueue.Share? share = null, long bytes = 0)
    : StoreInput
{
    public NodeId From => from;

    public Message Message => message;

    public TaskCompletionSource<Message>? Caller => caller;

    /// <summary>Gets the request that a peer's reply answers, or null for any other message.</summary>
    public Outgoing? Request { get; init; }

    /// <summary>Releases the message's share of its sender's queue limit.</summary>
    public void ReleaseShare()
    {
        if (share is not null)
        {
            PeerQueue.Leave(share, bytes);
        }
    }

    public override void Abandon()
    {
        ReleaseShare();
        caller?.TrySetException(Stopped());
    }
}

/// <summary>The commands of one propose call, which completes when all their outcomes are known.</summary>
/// <param name="commands">The encoded commands.</param>
/// <param name="origin">The follower that forwarded them, or none.</param>
/// <param name="checkCeiling">Returns why the store has no room for a write, or null if it has.</param>
internal sealed class ProposeInput(
    byte[][] commands, NodeId origin = default, Func<DoozerTransaction, string?>? checkCeiling = null) : StoreInput
{
    private readonly TaskCompletionSource<ProposeReply> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CommandResult[] _results = new CommandResult[commands.Length];
    private int _remaining = commands.Length;
    private string?[]? _refusals;

    public Task<ProposeReply> Task => _reply.Task;

    /// <summary>Submits the commands. <paramref name="addWaiter"/> returns the token for a command's position.</summary>
    public void Submit(Replica replica, Effects effects, Func<StoreInput, int, long> addWaiter)
    {
        var index = 0;
        Predicate<DoozerTransaction> hasReachedCeiling = transaction => HasReachedCeiling(transaction, index);
        for (; index < commands.Length; index++)
        {
            replica.Propose(addWaiter(this, index), commands[index], effects, origin, hasReachedCeiling);
        }
    }

    public void Complete(int index, CommandCompletion completion)
    {
        _results[index] = new CommandResult(
            completion.Status, completion.Outcome.Error, completion.Outcome.Revision, completion.Slot, completion.Outcome.TimeMs);
        if (--_remaining == 0)
        {
            _reply.TrySetResult(new ProposeReply(_results) { Refusals = _refusals });
        }
    }

    /// <summary>Reports the unanswered commands as unknown, because they may still be applied.</summary>
    public override void Abandon()
    {
        for (var i = 0; i < _results.Length && _remaining > 0; i++)
        {
            if (_results[i] == default)
            {
                _results[i] = new CommandResult(CommandStatus.Unknown, default, default, default);
            }
        }

        _reply.TrySetResult(new ProposeReply(_results) { Refusals = _refusals });
    }

    private bool HasReachedCeiling(DoozerTransaction transaction, int index)
    {
        if (checkCeiling?.Invoke(transaction) is not { } refusal)
        {
            return false;
        }

        _refusals ??= new string?[commands.Length];
        _refusals[index] = refusal;
        return true;
    }
}

/// <summary>A lease request, which completes with the result in its <see cref="LeaseAnswer"/>.</summary>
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

    public override void Abandon()
    {
        Close();
        Readers.TrySetException(Stopped());
    }
}

/// <summary>A timer tick.</summary>
internal sealed class TickInput : StoreInput
{
    public static TickInput Instance { get; } = new();
}

/// <summary>An infrequent action to run on the replica during a step.</summary>
internal sealed class ActionInput(Action<Replica, long, Effects> run) : StoreInput
{
    private readonly TaskCompletionSource<bool> _hasRun = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes with true after the action, or with false if the replica stopped first.</summary>
    public Task<bool> HasRun => _hasRun.Task;

    public void Run(Replica replica, long nowMs, Effects effects)
    {
        try
        {
            run(replica, nowMs, effects);
        }
        catch
        {
            Abandon();
            throw;
        }

        _hasRun.TrySetResult(true);
    }

    public override void Abandon() => _hasRun.TrySetResult(false);
}

/// <summary>The leader as this node currently knows it.</summary>
/// <param name="Node">The leader, or <see cref="NodeId.None"/> if none is known.</param>
/// <param name="Ballot">The leader's ballot.</param>
/// <param name="Source">Owned by the host, which cancels it when this view becomes outdated.</param>
internal sealed record LeaderView(NodeId Node, Ballot Ballot, CancellationTokenSource Source)
{
    /// <summary>Gets a token that is canceled when this view becomes outdated.</summary>
    public CancellationToken Changed { get; } = Source.Token;

    /// <summary>Gets the timestamp at which this view was published, or null for the host's initial view.</summary>
    public long? Since { get; init; }
}

/// <summary>The replica's progress and role.</summary>
internal sealed record ReplicaStatus(
    bool HasJoined, Slot Applied, Slot Decided, Slot Accepted, Ballot Promised, IReadOnlyList<NodeId> Voters, bool IsVoter,
    bool IsBehind)
{
    public static ReplicaStatus Empty { get; } = new(false, Slot.Zero, Slot.Zero, Slot.Zero, Ballot.Zero, [], false, false);
}
