using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// One write as the runtime's request handling issues it. It goes to the presumed leader and, after a timeout, rejection or
/// unknown status, is retried through another node with the same request ID, until it is answered or the deadline leaves the
/// outcome unknown. A node's own writes have no ID and may be applied twice.
/// </summary>
internal sealed class Call
{
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly Action<CommandOutcome?> _done;
    private readonly Action<CommandOutcome?> _seen;
    private readonly Command _plain;
    private readonly bool _isNewer;
    private RequestId _id;
    private byte[] _command = [];
    private readonly long _floor;
    private readonly long _deadlineUs;
    private int _attempt;
    private bool _over;
    private NodeId _hint;

    public Call(World world, DeterministicRandom random, Command command, long timeoutUs, Action<CommandOutcome?> done, bool isNewer = false)
    {
        (_world, _random, _done, _isNewer) = (world, random, done, isNewer);
        _seen = world.History.Begin(command);
        _floor = world.Checker.Acknowledged;
        _deadlineUs = world.Queue.NowUs + timeoutUs;

        // Use the position of any replica, since the first attempt comes later.
        var entryNode = random.Pick(world.Nodes);
        // This mirrors the runtime's request handling.
        var author = command.Request is { } named ? $"{named.Client:N}"[..4] : null;
        (_plain, _id) = (command with { Author = author }, (command.Request ?? default) with { Since = entryNode.Replica?.Applied.Value ?? 0 });
        Encode();
        Attempt();
    }

    private void Attempt()
    {
        if (_over)
        {
            return;
        }

        if (_world.Queue.NowUs > _deadlineUs)
        {
            Finish(null);
            return;
        }

        var attempt = ++_attempt;
        if (_world.InjectedBug == InjectedBug.RetriesAreNewRequests)
        {
            _id = _id with { Sequence = _id.Sequence + (1L << 32) };
            Encode();
        }

        var node = _world.Find(_hint) is { IsUp: true } hinted && _random.Chance(900) ? hinted : PickNode();
        _world.Queue.After(_random.Between(600_000, 2_000_000), () => Retry(attempt, 0));
        if (!Lost())
        {
            _world.Queue.After(_random.Between(100, 5_000), () => node.Run(() => Arrive(node, attempt)));
        }
    }

    // Orleans stops routing to dead silos. After many replacements, timeouts at those alone would use up the liveness bound.
    private SimNode PickNode() => _random.Pick(_world.Network.Calm ? _world.Nodes.FindAll(node => !node.Gone) : _world.Nodes);

    private void Encode()
    {
        var hasId = _plain.Request is not null && _world.InjectedBug != InjectedBug.RequestIdsDropped;
        _command = CommandCodec.Encode(_plain with { Request = hasId ? _id : null });
        if (_isNewer)
        {
            // The command starts with its version. Nothing else in it is new, but older nodes cannot know that.
            _command[1] = World.Newer;
        }
    }

    private bool Lost() => !_world.Network.Calm && _random.Chance(20);

    private void Arrive(SimNode node, int attempt)
    {
        var id = _id;
        var origin = _random.Pick(_world.Nodes);
        var isForwarded = origin != node && origin.IsUp && _plain.Request is not null;
        if (isForwarded)
        {
            origin.AwaitForwarded(id, completion => Complete(origin, attempt, id, completion));
        }

        node.Propose(_command, completion => Complete(node, attempt, id, completion), isForwarded ? origin.Id : NodeId.None);
    }

    private void Complete(SimNode node, int attempt, RequestId id, CommandCompletion completion)
    {
        var leader = node.Replica?.Leader ?? NodeId.None;
        if (completion.Status == CommandStatus.Applied && _plain.Request is not null)
        {
            _world.Checker.Completed(id, completion.Outcome, completion.Slot, _floor);
        }

        if (!Lost())
        {
            _world.Queue.After(_random.Between(100, 5_000), () => Answer(completion, leader, attempt));
        }
    }

    private void Answer(CommandCompletion completion, NodeId leader, int attempt)
    {
        if (completion.Status == CommandStatus.Applied)
        {
            Finish(completion.Outcome);
            return;
        }

        _hint = leader;
        Retry(attempt, _random.Between(1_000, 60_000));
    }

    private void Retry(int attempt, long delayUs)
    {
        if (attempt == _attempt && !_over)
        {
            _attempt++;
            _world.Queue.After(delayUs, Attempt);
        }
    }

    private void Finish(CommandOutcome? outcome)
    {
        if (!_over)
        {
            _over = true;
            _seen(outcome);
            _done(outcome);
        }
    }
}
