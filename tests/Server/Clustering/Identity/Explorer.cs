namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>
/// Visits every state that the nodes and an operator can reach, breadth first, and checks invariants 1, 2 and 4. Starting and
/// stopping nodes is free. Every other operator action and network fault uses up one unit of <see cref="World.Budget"/>.
/// </summary>
internal sealed class Explorer(InjectedBug bug = InjectedBug.None)
{
    private readonly Dictionary<World, World> _previous = [];

    public NodeModel Nodes { get; } = new(bug);

    public int States => _previous.Count;

    /// <summary>Gets the states in which no node has anything left to do.</summary>
    public List<World> Settled { get; } = [];

    /// <summary>Explores with every action of the operator.</summary>
    /// <returns>The first violation with the path to it, or null.</returns>
    public string? Explore(World start) => Explore(start, Actions);

    /// <summary>Explores with the given actions of the operator.</summary>
    public string? Explore(World start, Func<World, IEnumerable<World>> actions)
    {
        var queue = new Queue<World>([start]);
        _previous[start] = start;
        while (queue.TryDequeue(out var world))
        {
            var steps = Nodes.Steps(world);
            if ((Nodes.Violation ?? (steps.Count == 0 ? CheckSettled(world) : null)) is { } violation)
            {
                return $"{violation}\n{Trace(world)}";
            }

            foreach (var next in steps.Concat(actions(world)).Where(next => _previous.TryAdd(next, world)))
            {
                queue.Enqueue(next);
            }
        }

        return null;
    }

    /// <summary>Starts every node that is not running, and lets the nodes run until nothing changes.</summary>
    public World StartAll(World world)
    {
        world = world.All.Where(index => !world.IsUp(index)).Aggregate(world, (next, index) => next.With(index, Phase.Starting));
        while (Nodes.Steps(world) is [var next, ..])
        {
            world = next;
        }

        return world;
    }

    public static bool IsHealthy(World world) =>
        world.All.All(index => world.Serves(index) && world[index].Disk.Cluster == world[0].Disk.Cluster);

    private IEnumerable<World> Actions(World world)
    {
        var spent = world with { Budget = world.Budget - 1 };
        if (world.Isolated >= 0)
        {
            yield return world with { Isolated = -1 };
        }

        foreach (var index in world.All)
        {
            var machine = world[index];
            if (machine.Phase != Phase.Down)
            {
                yield return world.With(index, machine with { Phase = Phase.Down, HasList = true });
            }

            if (machine.Phase == Phase.Paused || (machine.Phase == Phase.Down && machine.Disk.FencedBy == 0))
            {
                yield return world.With(index, machine.Phase == Phase.Paused ? Phase.Running : Phase.Starting);
            }

            foreach (var next in world.Budget > 0 ? Faults(spent, index) : [])
            {
                yield return next;
            }
        }
    }

    private IEnumerable<World> Faults(World world, int index)
    {
        var machine = world[index];
        if (world.Isolated < 0)
        {
            yield return world with { Isolated = index };
        }

        if (machine.Phase == Phase.Running)
        {
            yield return world.With(index, Phase.Paused);
        }

        if (machine.Phase != Phase.Down)
        {
            yield break;
        }

        // A new disk, with the usual command, without -a, after another restore, or with both mistakes.
        var replaced = world.ReplaceDisk(index);
        var forgetful = replaced.With(index, replaced[index] with { HasList = false });
        yield return replaced;
        yield return forgetful.With(index, Phase.Starting);
        yield return Nodes.Restore(replaced, index);
        yield return Nodes.Restore(forgetful, index);

        // The present disk or the old one, each also after a recovery.
        var swapped = world.With(index, new Machine(machine.Spare, machine.Disk));
        if (machine.Spare.Cluster != 0)
        {
            yield return swapped;
        }

        foreach (var next in ((World[])[world, swapped]).Where(next => next[index].Disk is { Members: not 0, FencedBy: 0 }))
        {
            yield return Nodes.Recover(next, index);
        }
    }

    private string? CheckSettled(World world)
    {
        Settled.Add(world);

        // The documented limit: a node without a list never sees the other cluster, and stops yielding once it has been joined.
        var serving = world.All.Where(index => world.Serves(index) && (world[index].HasList
            || int.PopCount(world[index].Disk.Members) == 1)).ToList();
        if (serving.Any(one => serving.Any(other => world.Reaches(one, other)
            && world[one].Disk.Cluster != world[other].Disk.Cluster
            && (world[one].HasList || world[other].HasList))))
        {
            return "invariant 2: two clusters that reach each other keep serving";
        }

        if (world.Isolated >= 0 || world.All.Any(index => world[index].Phase is Phase.Down or Phase.Paused))
        {
            return null;
        }

        // Some cluster must be left, and the remedy that the other nodes print must lead them into it.
        var survivors = world.All.Where(index => world[index].Disk is { Cluster: not 0, FencedBy: 0 }).ToList();
        return survivors.Count == 0 && world.All.All(index => world[index].Disk.FencedBy is var winner and not 0
                && world.All.Any(other => world[other].Disk.Cluster == winner))
            ? "invariant 4: the clusters fenced each other"
            : IsHealthy(Repair(world, survivors)) ? null : "invariant 4: the printed remedy does not end in one serving cluster";
    }

    /// <summary>Keeps one cluster, empties the other nodes, and recovers if the kept cluster has lost its majority.</summary>
    private World Repair(World world, List<int> survivors)
    {
        var withData = survivors.Where(index => world[index].Disk.Members != 0).ToList();
        var kept = withData.Count == 0 ? -1 : withData.MaxBy(index => (world.Serves(index), world[index].Disk.Version));
        World Empty(Func<int, bool> which) => world.All.Aggregate(
            world, (next, index) => which(index) ? next.ReplaceDisk(index) : next.With(index, new Machine(next[index].Disk)));

        var restarted = StartAll(Empty(index =>
            kept < 0 || !survivors.Contains(index) || world[index].Disk.Cluster != world[kept].Disk.Cluster));
        return IsHealthy(restarted) || kept < 0 ? restarted : StartAll(Nodes.Recover(Empty(index => index != kept), kept));
    }

    private string Trace(World world)
    {
        var path = new List<World> { world };
        while (_previous[path[^1]] is var previous && previous != path[^1])
        {
            path.Add(previous);
        }

        return string.Join('\n', Enumerable.Reverse(path).Select(state => $"history {state.History} isolated {state.Isolated}: "
            + string.Join(" | ", state.All.Select(index => state[index]).Select(machine =>
                $"{machine.Phase} c{machine.Disk.Cluster} n{machine.Disk.Node} m{machine.Disk.Members} v{machine.Disk.Voters}"
                + (machine.HasList ? "" : " no list") + (machine.Disk.FencedBy == 0 ? "" : " fenced")))));
    }
}
