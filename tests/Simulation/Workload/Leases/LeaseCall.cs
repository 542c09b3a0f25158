using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// One lease renewal as the runtime's request handling issues it: sent to the presumed leader and retried until it is answered.
/// Retries continue after the client stops waiting, so requests can arrive late.
/// </summary>
internal sealed class LeaseCall
{
    private const long FrontDoorUs = 4_000_000;
    private readonly World _world;
    private readonly ClientProcess _process;
    private readonly DeterministicRandom _random;
    private readonly LeaseId _lease;
    private readonly Action<int?> _done;
    private readonly long _deadlineUs;
    private int _attempt;
    private bool _isAnswered;
    private bool _isOver;

    /// <param name="world">The run.</param>
    /// <param name="process">The client's process.</param>
    /// <param name="random">The source of random routing and delays.</param>
    /// <param name="lease">The lease.</param>
    /// <param name="timeoutUs">The client's timeout.</param>
    /// <param name="done">Receives the remaining milliseconds, -1 if the lease has expired, or null if there is no reply.</param>
    public LeaseCall(World world, ClientProcess process, DeterministicRandom random, LeaseId lease, long timeoutUs, Action<int?> done)
    {
        (_world, _process, _random, _lease, _done) = (world, process, random, lease, process.Here(done));
        _deadlineUs = world.Queue.NowUs + FrontDoorUs;
        world.Queue.After(timeoutUs, () => Finish(null));
        if (!process.IsPartitioned)
        {
            Attempt();
        }
    }

    private void Attempt()
    {
        if (_isAnswered || _world.Queue.NowUs >= _deadlineUs)
        {
            return;
        }

        var attempt = ++_attempt;
        _world.Queue.After(_random.Between(600_000, 2_000_000), () => Retry(attempt, 0));
        var entryNode = _process.ConnectedNode;
        if (entryNode.Replica is not { Leader: var leading } || _world.Find(leading) is not { } leader)
        {
            Retry(attempt, _random.Between(1_000, 60_000));
        }
        else if (!IsLost() && !_world.Network.IsCut(entryNode.Index, leader.Index) && !_world.Network.IsCut(leader.Index, entryNode.Index))
        {
            _world.Queue.After(_random.Between(100, 5_000), () => leader.Run(() => Arrive(leader, attempt)));
        }
    }

    private bool IsLost() => !_world.Network.Calm && _random.Chance(20);

    private void Arrive(SimNode node, int attempt)
    {
        _world.Holders.Renew(node, _lease, remaining =>
        {
            if (!IsLost())
            {
                _world.Queue.After(_random.Between(100, 5_000), () => Answer(remaining, attempt));
            }
        });
    }

    private void Answer(int[]? remaining, int attempt)
    {
        if (remaining is not null)
        {
            _isAnswered = true;
            if (!_process.IsPartitioned)
            {
                // The reply travels back to the client.
                _world.Queue.After(_random.Between(0, _process.DistanceUs), () => Finish(remaining[0]));
            }

            return;
        }

        Retry(attempt, _random.Between(1_000, 60_000));
    }

    private void Retry(int attempt, long delayUs)
    {
        if (attempt == _attempt && !_isAnswered)
        {
            _attempt++;
            _world.Queue.After(delayUs, Attempt);
        }
    }

    private void Finish(int? remaining)
    {
        if (!_isOver)
        {
            _isOver = true;
            _done(remaining);
        }
    }
}
