using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>The commands handed to a leader: those that wait for a slot, and those whose slot is not applied yet.</summary>
internal sealed class PendingCommands(ReplicaOptions options)
{
    /// <summary>The token of the replica's own commands, which have no waiting caller. A host's tokens are positive.</summary>
    private const long OwnToken = 0;

    private readonly List<byte[]> _own = [];
    private readonly Queue<(long Token, byte[] Command, Command? Decoded, long Growth)> _waiting = new();
    private readonly SortedDictionary<Slot, (long[] Tokens, long Growth)> _proposed = [];
    private readonly List<byte[]> _batch = [];
    private readonly List<Command> _decoded = [];
    private readonly PendingRequests _requests = new();
    private long _waitingBytes;

    public int Waiting => _waiting.Count + _own.Count;

    /// <summary>Gets the memory that the store may need for the commands that are not applied yet.</summary>
    public long GrowthBytes { get; private set; }

    /// <summary>How many of the replica's own commands are not applied yet.</summary>
    public int OwnCount { get; private set; }

    /// <summary>
    /// Adds the replica's own commands, which all go into the next batch. Growing from one voter to three must not pass through
    /// a slot with two voters, where one failure would stop the store permanently.
    /// </summary>
    public void AddOwn(IReadOnlyList<Command> commands)
    {
        OwnCount += commands.Count;
        _own.AddRange(commands.Select(CommandCodec.Encode));
    }

    /// <summary>Determines whether an attempt of a request waits for a slot, or for its slot to be applied.</summary>
    public bool Contains(RequestId request) => _requests.Contains(request);

    /// <summary>Adds a retry of a pending request. Returns false if the queue is full.</summary>
    public bool TryAddRetry(long token, byte[] command, RequestId request)
    {
        if (!HasRoomFor(command))
        {
            return false;
        }

        _requests.AddRetry(token, request, command.Length);
        return true;
    }

    /// <summary>Adds a command, with its decoded form if available. Returns false if the queue is full.</summary>
    public bool TryAdd(long token, byte[] command, Command? decoded = null, long growth = 0)
    {
        if (!HasRoomFor(command))
        {
            return false;
        }

        if (decoded?.Request is { } request)
        {
            _requests.Add(token, request);
        }

        // A command that will wait for long is not kept in both forms, to save memory.
        _waiting.Enqueue((token, command, _waitingBytes <= options.BatchBytes ? decoded : null, growth));
        GrowthBytes += growth;
        _waitingBytes += command.Length;
        return true;
    }

    /// <summary>Adds commands of the replica itself directly after the command that was added last, in the same batch.</summary>
    public void AppendOwn(IReadOnlyList<Command> commands)
    {
        for (var i = 0; i < commands.Count; i++)
        {
            var encoded = CommandCodec.Encode(commands[i]);
            _waiting.Enqueue((OwnToken, encoded, null, 0));
            _waitingBytes += encoded.Length;
            OwnCount++;
        }
    }

    /// <summary>Gets the commands of the last batch taken, or null if some of them were not decoded.</summary>
    public Command[]? Taken => _decoded.Count == _batch.Count ? [.. _decoded] : null;

    /// <summary>
    /// Takes one batch of waiting commands for <paramref name="slot"/>. <paramref name="timeMs"/> is the wall clock, or 0 for
    /// none.
    /// </summary>
    public byte[] TakeBatch(Slot slot, long timeMs = 0)
    {
        var tokens = new List<long>();
        long bytes = 0;
        long growth = 0;
        _batch.Clear();
        _decoded.Clear();
        _batch.AddRange(_own);
        tokens.AddRange(_own.Select(_ => OwnToken));
        _own.Clear();
        while (_waiting.TryPeek(out var next) && (next.Token == OwnToken || tokens.Count < options.BatchCommands))
        {
            bytes += next.Command.Length;
            if (next.Token != OwnToken && tokens.Count > 0 && bytes > options.BatchBytes)
            {
                break;
            }

            _waiting.Dequeue();
            _waitingBytes -= next.Command.Length;
            growth += next.Growth;
            tokens.Add(next.Token);
            _batch.Add(next.Command);
            if (next.Decoded is not null)
            {
                _decoded.Add(next.Decoded);
            }
        }

        _proposed.Add(slot, ([.. tokens], growth));
        return BatchCodec.Encode(_batch, timeMs);
    }

    /// <summary>Completes the commands that were proposed in an applied slot.</summary>
    public void OnApplied(Slot slot, IReadOnlyList<CommandOutcome> outcomes, List<CommandCompletion> completions)
    {
        if (!_proposed.Remove(slot, out var proposed))
        {
            return;
        }

        var tokens = proposed.Tokens;
        GrowthBytes -= proposed.Growth;

        // While this node leads, the decided batch is the one that it proposed: the same commands in the same order.
        Invariant.Require(tokens.Length == outcomes.Count,
            $"slot {slot} was decided with a different batch than its leader proposed");
        for (var i = 0; i < tokens.Length; i++)
        {
            if (tokens[i] == OwnToken)
            {
                OwnCount--;
            }
            else
            {
                _requests.Complete(new(tokens[i], CommandStatus.Applied, outcomes[i], slot), completions);
            }
        }
    }

    /// <summary>
    /// Completes all commands after a loss of leadership: waiting ones as not proposed, and proposed ones as unknown.
    /// </summary>
    public void AbandonAll(List<CommandCompletion> completions)
    {
        OwnCount = 0;
        GrowthBytes = 0;
        _own.Clear();
        foreach (var (token, _, _, _) in _waiting.Where(waiting => waiting.Token != OwnToken))
        {
            _requests.Complete(new(token, CommandStatus.NotProposed, default, default), completions);
        }

        foreach (var (slot, (tokens, _)) in _proposed)
        {
            foreach (var token in tokens.Where(token => token != OwnToken))
            {
                _requests.Complete(new(token, CommandStatus.Unknown, default, slot), completions);
            }
        }

        _waiting.Clear();
        _waitingBytes = 0;
        _proposed.Clear();
    }

    // Clients resend unanswered commands, so a slow disk would otherwise make the queue grow without bound.
    private bool HasRoomFor(byte[] command)
    {
        var heldBytes = _waitingBytes + _requests.RetryBytes;
        return heldBytes == 0 || heldBytes + command.Length <= options.WaitingBytes;
    }
}
