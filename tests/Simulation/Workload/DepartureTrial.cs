using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Linearizability;

namespace Orleans.Doozer.Simulation;

/// <summary>A mistake that a stopping node makes in a <see cref="DepartureTrial"/>.</summary>
public enum DepartureBug
{
    None,
    StopsAfterItsMark,
    IgnoresScheduledVotes,
    IgnoresBarrier,
}

/// <summary>
/// Stops random nodes gracefully and permanently, together or in turn, under load and message loss. Enough nodes stay for a
/// quorum, so the store must stay writable, although no voter timeout expires.
/// </summary>
internal sealed class DepartureTrial
{
    private const long Second = 1_000_000;
    private readonly DeterministicRandom _random;
    private readonly DepartureBug _bug;
    private readonly World _world;
    private SimNode? _killed;

    public DepartureTrial(ulong seed, DepartureBug bug = DepartureBug.None, int? voters = null, int? stores = null)
    {
        _random = new(seed);
        _bug = bug;
        voters ??= (int)_random.Of(1, 3, 3, 3, 5);
        _world = new(seed, InjectedBug.None, verbose: false, SimOptions.Rebalancing with
        {
            InitialVoters = voters.Value,
            AutomaticVoters = voters.Value,
            Stores = stores ?? (int)_random.Of(1, 7),
            Alpha = _random.Of(4, 16, 64),
            DelayMaxUs = _random.Of(1_000, 20_000),
            LossPermille = _random.Of(0, 0, 20),
            VoterSilenceMs = 600_000,
        });
        for (var spares = _random.Between(1, 5); spares > 0; spares--)
        {
            _world.AddSpare();
        }

        _ = new Operator(_world, _world.Fork());
        _ = new Client(_world, _world.Fork());
        _ = new Reader(_world, _world.Fork());
        RunUntil(() => _world.Nodes.TrueForAll(node => node.Registered), "not all nodes registered");

        // The operator gives all spares one address, so the leader would take a stopped one for a replaced disk.
        foreach (var node in _world.Nodes.Skip(voters.Value))
        {
            var address = Encoding.UTF8.GetBytes($"a{node.Index}");
            Write(new(null, WriteKind.Set, ControlFiles.NodeFile(node.Id, "addr"), address, Revision.Clobber));
        }
    }

    public void Run()
    {
        RunFor(_random.Between(0, 3 * Second));
        var quorum = _world.Checker.LatestConfiguration.QuorumSize;
        var leaving = _world.Nodes.OrderBy(_ => _random.Next()).Skip(quorum + (int)_random.Of(0, 0, 1)).ToList();
        if (quorum > 1 && _random.Chance(300))
        {
            _killed = leaving[0];
            Stop(_killed);
        }

        var spreadUs = _random.Of(0, 300_000, Second, 5 * Second);
        foreach (var node in leaving.Where(node => node != _killed))
        {
            // The delay lets the killed node's last replies arrive.
            _world.Queue.After(100_000 + _random.Between(0, spreadUs), () => Depart(node, () => Stop(node)));
        }

        RunUntil(() => leaving.TrueForAll(node => node.Gone), "a node was never allowed to stop");
        Write(new(null, WriteKind.Set, "/after", default, Revision.Clobber));
        var history = _world.History.Check(500_000);
        SimFailure.Require(history.Verdict != Verdict.Violated, "linearizability", $"{history.Explanation}");
    }

    /// <summary>Restarts each node in turn, and returns the number of votes that moved.</summary>
    public int RestartInTurn()
    {
        RunFor(30 * Second);
        var before = _world.Checker.Rebalancing.Moves;
        foreach (var node in _world.Nodes)
        {
            Depart(node, node.Crash);
            RunUntil(() => !node.IsUp, "a node was never allowed to stop");
            RunFor(2 * Second);
            node.Restart();
            Write(new(null, WriteKind.Set, Departures.MarkOf(node.Id), default, Revision.Clobber));
        }

        return _world.Checker.Rebalancing.Moves - before;
    }

    private static void Stop(SimNode node)
    {
        node.Crash();
        node.Leave();
    }

    private void Depart(SimNode node, Action stop)
    {
        var mark = new Command(null, WriteKind.Set, Departures.MarkOf(node.Id), "true"u8.ToArray(), Revision.Clobber);
        _ = new Call(_world, _random, mark, 60 * Second, outcome => Poll(outcome?.Revision ?? new(long.MaxValue)));

        void Poll(Revision revision)
        {
            if (MayStop(node, revision))
            {
                stop();
                return;
            }

            node.RunLater(5_000, () => Poll(revision));
        }
    }

    // The membership does not notice the killed node.
    private bool MayStop(SimNode node, Revision mark) =>
        node.Replica!.MayStop(mark, other => _world.Find(other)!.IsUp || other == _killed?.Id) || _bug switch
        {
            DepartureBug.StopsAfterItsMark => true,
            DepartureBug.IgnoresScheduledVotes => !node.Replica.IsVoter,
            DepartureBug.IgnoresBarrier => !_world.Checker.LatestConfiguration.Contains(node.Id),
            _ => false,
        };

    private void Write(Command command)
    {
        var isApplied = false;
        _ = new Call(_world, _random, command, 60 * Second, outcome => isApplied = outcome is not null);
        RunUntil(() => isApplied, "the remaining nodes accept no write");
    }

    private void RunFor(long durationUs) => _world.Queue.RunUntil(_world.Queue.NowUs + durationUs);

    private void RunUntil(Func<bool> condition, string problem)
    {
        for (var step = 0; !condition(); step++)
        {
            SimFailure.Require(step < 400, "departure", $"seed {_world.Seed}: {problem}");
            RunFor(Second / 10);
        }
    }
}
