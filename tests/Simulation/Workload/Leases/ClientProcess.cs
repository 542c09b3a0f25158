using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// The process of a client that holds leases. It has its own clock and can be partitioned, paused or restarted.
/// </summary>
internal sealed class ClientProcess
{
    private readonly World _world;
    private readonly DeterministicRandom _random;
    private readonly long _clockPermille;
    private readonly long _gapUs;
    private readonly Action _started;
    private readonly List<Action> _backlog = [];
    private int _life;
    private bool _isFrozen;
    private SimNode _connectedNode;

    /// <param name="world">The run.</param>
    /// <param name="random">The source of random faults.</param>
    /// <param name="started">Called each time the process starts.</param>
    public ClientProcess(World world, DeterministicRandom random, Action started)
    {
        (_world, _random, _started) = (world, random, started);
        world.Holders.Processes.Add(this);
        _clockPermille = random.Between(world.Options.SlowestClockPermille, world.Options.FastestClockPermille);
        _gapUs = random.Of(300_000, 1_000_000, 5_000_000);
        _connectedNode = random.Pick(world.Nodes);
        DistanceUs = random.Of(0, 1_000, 250_000, 750_000);
        world.Queue.After(random.Between(0, 1_000_000), Here(started));
        if (world.Options.ClientFaults)
        {
            Suffer();
        }
    }

    /// <summary>Gets the time on the process's clock.</summary>
    public long ClockUs => _world.Queue.NowUs * _clockPermille / 1000;

    /// <summary>Gets the node that the process is connected to, which rarely changes.</summary>
    public SimNode ConnectedNode => _connectedNode = _connectedNode.IsUp && _random.Chance(970) ? _connectedNode : _random.Pick(_world.Nodes);

    /// <summary>Gets whether the process is running, rather than paused or crashed.</summary>
    public bool IsUp { get; private set; } = true;

    /// <summary>Gets the maximum network delay of a reply.</summary>
    public long DistanceUs { get; }

    /// <summary>Gets whether renewal requests and their replies are dropped.</summary>
    public bool IsPartitioned { get; private set; }

    /// <summary>Called synchronously when the process crashes.</summary>
    public Action? Died { get; set; }

    /// <summary>Binds an action to this incarnation: it is deferred during a pause and dropped after a crash.</summary>
    public Action Here(Action action)
    {
        var life = _life;
        return () =>
        {
            if (_isFrozen && life == _life)
            {
                _backlog.Add(Here(action));
            }
            else if (life == _life)
            {
                action();
            }
        };
    }

    /// <summary>Binds a callback with an argument to this incarnation.</summary>
    public Action<T> Here<T>(Action<T> action)
    {
        var life = _life;
        return answer =>
        {
            if (life == _life)
            {
                Here(() => action(answer))();
            }
        };
    }

    /// <summary>Schedules an action after a delay on the process's clock.</summary>
    public void After(long clockUs, Action action) => _world.Queue.After((clockUs * 1000 / _clockPermille) + 1, Here(action));

    /// <summary>Crashes the process, discarding its in-memory state.</summary>
    public void Die()
    {
        _life++;
        (IsUp, _isFrozen) = (false, false);
        _backlog.Clear();
        Died?.Invoke();
    }

    private void Suffer() => _world.Queue.After(_random.Between(10_000, _gapUs), () =>
    {
        if (_world.Network.Calm || !IsUp)
        {
            return;
        }

        var fault = _random.Between(0, 9);
        if (fault < 4)
        {
            IsPartitioned = true;
            _world.Queue.After(_random.Between(100_000, 4_000_000), Reconnect);
        }
        else if (fault < 8)
        {
            (IsUp, _isFrozen) = (false, true);
            _world.Queue.After(_random.Between(10_000, 4_000_000), Thaw);
        }
        else
        {
            Die();
            _world.Queue.After(_random.Between(1_000, 2_000_000), Start);
        }
    });

    private void Reconnect()
    {
        IsPartitioned = false;
        Suffer();
    }

    private void Start()
    {
        IsUp = true;
        _started();
        Suffer();
    }

    private void Thaw()
    {
        (IsUp, _isFrozen) = (true, false);
        var waiting = _backlog.ToArray();
        _backlog.Clear();
        foreach (var action in waiting)
        {
            action();
        }

        Suffer();
    }
}
