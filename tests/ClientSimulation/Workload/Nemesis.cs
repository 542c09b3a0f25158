namespace Orleans.Doozer.ClientSimulation;

/// <summary>Injects random faults. When it stops, one node may stay partitioned: the other two are a majority.</summary>
internal sealed class Nemesis(World world, Deployment deployment)
{
    private TimeSpan _faultsEnd;

    public void Start(TimeSpan duration)
    {
        var (interval, trouble) = (world.Pick(2, 5, 12), world.Pick(0, 0.01, 0.05));
        world.Network.Trouble = trouble;
        for (var at = world.Seconds(1, interval); at < duration; at += world.Seconds(0, interval))
        {
            world.Scheduler.After(at, () => Inject(trouble));
        }

        TimeSpan UntilFaultsEnd() => _faultsEnd > world.Now ? _faultsEnd - world.Now : default;
        world.Scheduler.After(duration, () => world.Scheduler.After(UntilFaultsEnd(), world.Heal));
    }

    private void Inject(double usualTrouble)
    {
        var (node, client) = (world.Pick<Node>(world.Nodes), deployment.PickProcess());
        var time = world.Seconds(0.1, world.Pick(1, 4, 4, 20));
        world.Count("faults");
        switch (world.Random.Next(15))
        {
            case 0:
                For(time, $"pause {node.Id}");
                node.Process.Machine.Pause(time);
                break;
            case 1:
                For(time, "pause all nodes");
                Array.ForEach(world.Nodes, each => each.Process.Machine.Pause(time));
                break;
            case 2:
                For(time, $"pause {client.Machine.Name}");
                client.Machine.Pause(time);
                break;
            case 3 or 4:
                world.Network.Partition(world.Chance(0.75) ? node : null);
                break;
            case 5 when !node.Process.Machine.IsDead:
                For(time, $"kill {node.Id}");
                node.Process.Machine.Kill();
                world.Scheduler.After(time, node.Start);
                break;
            case 6:
                world.Network.Trouble = world.Pick(0.2, 0.5);
                For(time, $"lose {world.Network.Trouble} of the clients' messages");
                world.Scheduler.After(time, () => world.Network.Trouble = usualTrouble);
                break;
            case 7:
                deployment.Restart(client);
                break;
            case 8 or 9:
                deployment.Upgrade();
                break;
            case 10 when world.Log.State.Walk(Glob.Parse("/lock/**")).ToArray() is [_, ..] entries
                && node.Process.Machine.IsAwake:
                var (store, entry) = (node.Process.Store, world.Pick<DoozerEntry>(entries).Path);
                world.Note($"an operator deletes {entry}");
                world.Locks.Breaks(entry);
                _ = store.WriteAsync(new(store.NewRequestId(), WriteKind.Delete, entry, default, Revision.Clobber), default);
                break;
            case 11:
                world.Note($"deactivate the directory grains of {node.Id}");
                node.Process.Directories.DeactivateAll();
                break;
            case 12:
                For(time, $"disturb the directory grains of {node.Id}");
                node.Process.Directories.Disturb(time);
                break;
            case 13:
                For(time, $"partition {client.Machine.Name}");
                client.Machine.Partition(time);
                break;
            default:
                world.Jobs.ClockTolerance = TimeSpan.FromSeconds(10);
                node.Process.Machine.WallClockOffset = world.Seconds(-5, 5);
                client.Machine.WallClockOffset = world.Seconds(-1e5, 1e5);
                world.Note($"set the clocks of {node.Id} and {client.Machine.Name}");
                break;
        }
    }

    private void For(TimeSpan time, string fault)
    {
        _faultsEnd = world.Now + time > _faultsEnd ? world.Now + time : _faultsEnd;
        world.Note($"{fault} for {time.TotalSeconds:0.000} s");
    }
}
