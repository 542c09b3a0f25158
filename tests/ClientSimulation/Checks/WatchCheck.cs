namespace Orleans.Doozer.ClientSimulation;

/// <summary>A watch that the application is reading.</summary>
internal sealed class Watch(Machine machine, Glob glob, Revision from)
{
    public Machine Machine => machine;

    public Glob Glob => glob;

    public Revision From => from;

    /// <summary>The first revision that it has not received.</summary>
    public Revision? Next { get; set; }

    public override string ToString() => $"the watch of {machine.Name} on {glob.Pattern} from revision {from}";
}

/// <summary>Each watch receives exactly the matching history, in order, and in the end all of it.</summary>
internal sealed class WatchCheck(World world)
{
    private readonly List<Watch> _open = [];

    public Watch Open(Machine machine, string glob, Revision from)
    {
        _open.Add(new(machine, Glob.Parse(glob), from));
        world.Note($"open {_open[^1]}");
        return _open[^1];
    }

    public void Close(Watch watch) => _open.Remove(watch);

    public void Received(Watch watch, DoozerEvent change)
    {
        world.Count("watch events");
        world.Scheduler.Mix(change.Revision.Value);
        var due = FindDue(watch);
        if ((due?.Revision, due?.Path, due?.Kind) != (change.Revision, change.Path, change.Kind))
        {
            Fail($"{watch} received revision {change.Revision} instead of {due?.Revision.ToString() ?? "none"}");
        }

        watch.Next = change.Revision.Next;
    }

    public void Refused(Watch watch)
    {
        world.Count("refused watches");
        var next = watch.Next ?? watch.From;
        if (next >= world.Log.Oldest && next.Value > world.Log.State.Revision.Value - world.History + 1)
        {
            Fail($"{watch} was refused at revision {next}, which is still in the history");
        }
    }

    public string? FindPending() => _open.Where(watch => !watch.Machine.IsDead && FindDue(watch) is not null)
        .Select(watch => $"{watch} has not received revision {FindDue(watch)!.Revision}").FirstOrDefault();

    public void Fail(string violation) => world.Fail(nameof(WatchCheck), violation);

    private DoozerEvent? FindDue(Watch watch) =>
        world.Log.Changes.Find(change => change.Revision >= (watch.Next ?? watch.From) && watch.Glob.IsMatch(change.Path));
}
