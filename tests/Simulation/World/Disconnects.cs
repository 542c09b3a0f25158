using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Simulates closed connections. Peers notice a process exit sooner, later or never, and connections sometimes close while the
/// process is still running.
/// </summary>
internal sealed class Disconnects(World world)
{
    // A separate random stream keeps existing seeds unchanged when no connection closes.
    private readonly DeterministicRandom _random = new(world.Seed ^ 0x5EED_0F_4A11);

    /// <summary>Reports a process exit. Its last messages may still be in flight.</summary>
    public void Ended(SimNode node)
    {
        foreach (var other in world.Options.HangUps ? world.Nodes : [])
        {
            if (other != node && !world.Network.IsCut(node.Index, other.Index) && _random.Chance(900))
            {
                Tell(other, node);
            }
        }
    }

    /// <summary>
    /// Reports a partitioned node whose connections a middlebox closes, so that peers do not wait for a timeout.
    /// </summary>
    public void CutOff(SimNode node)
    {
        foreach (var other in world.Options.HangUps ? world.Nodes : [])
        {
            if (other != node)
            {
                other.RunLater(_random.Between(0, 2_000), () => other.NotifyPeerExit(node));
            }
        }
    }

    /// <summary>Makes a running node briefly appear unreachable to one peer or to all.</summary>
    public void Mistake(SimNode node)
    {
        world.Trace.Add("hang up", node.Index);
        var one = _random.Chance(500) ? _random.Pick(world.Nodes) : null;
        foreach (var other in world.Nodes)
        {
            if (other != node && (one is null || one == other))
            {
                Tell(other, node);
            }
        }
    }

    private void Tell(SimNode node, SimNode ended) =>
        node.RunLater(_random.Between(0, _random.Of(100, 2_000, 20_000, 500_000)), () => node.NotifyPeerExit(ended));
}
