using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Stops nodes as the runtime does: alone, together or in turn. They restart later.</summary>
internal sealed class GracefulStops(World world, DeterministicRandom random, Operator @operator, Nemesis nemesis)
{
    private const long PollUs = 25_000;
    private const long OptionalMarkUs = 500_000;

    /// <summary>Schedules rounds of stops until the faults heal.</summary>
    public void Schedule() => world.Queue.After(random.Between(1_500_000, 6_000_000), () =>
    {
        if (!nemesis.Stopped)
        {
            StartRound();
            Schedule();
        }
    });

    private void StartRound()
    {
        var voters = world.Checker.LatestConfiguration;
        var votersFirst = random.Chance(700);
        var nodes = world.Nodes.Where(node => node.IsUp)
            .OrderBy(node => (votersFirst && !voters.Contains(node.Id), random.Next()))
            .Take((int)random.Of(1, voters.QuorumSize, voters.Voters.Count, world.Nodes.Count))
            .ToList();
        if (random.Chance(500))
        {
            StopInTurn(new(nodes));
        }
        else
        {
            nodes.ForEach(node => StopInTurn(new([node])));
        }
    }

    private void StopInTurn(Queue<SimNode> nodes)
    {
        while (nodes.TryDequeue(out var node))
        {
            if (node.IsUp && !node.IsStopping)
            {
                Stop(node, () => StopInTurn(nodes));
                return;
            }
        }
    }

    private void Stop(SimNode node, Action stopped)
    {
        var life = node.Life;
        var startedUs = world.Queue.NowUs;
        var timeoutUs = random.Of(1_000_000, 10_000_000);
        var noticesExits = random.Chance(700);
        Revision? mark = null;
        world.Trace.Add("leave", node.Index);
        node.IsStopping = true;
        @operator.Write(Departures.MarkOf(node.Id), "true", Revision.Clobber, byNode: true, revision => mark = revision);
        nemesis.DisturbHandover(node);
        Poll();

        void Poll()
        {
            if (nemesis.Stopped)
            {
                node.IsStopping = false;
            }
            else if (node.Life != life)
            {
                stopped();
            }
            else if (!node.Frozen && MayStop(world.Queue.NowUs - startedUs))
            {
                node.Crash();
                world.Queue.After(random.Between(50_000, 5_000_000), () => RestartUnlessHealed(node));
                stopped();
            }
            else
            {
                world.Queue.After(PollUs, Poll);
            }
        }

        bool MayStop(long elapsedUs) => elapsedUs >= timeoutUs
            || ((mark is not null || elapsedUs >= OptionalMarkUs)
                && node.Replica!.MayStop(mark, other => !noticesExits || world.Find(other)!.IsUp));
    }

    // Healing restarts every node, and a node that the liveness check stops must stay down.
    private void RestartUnlessHealed(SimNode node)
    {
        if (!nemesis.Stopped)
        {
            node.Restart();
        }
    }
}
