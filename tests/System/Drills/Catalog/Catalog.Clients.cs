namespace Orleans.Doozer.SystemTests.Drills;

// These drills check the guarantees of the client library and the providers.
internal static partial class Catalog
{
    public static Drill Locks(DrillOptions options)
    {
        var handovers = options.Number("--handovers", "How often the lock is taken at least.", 2000);
        var lease = options.Number("--lease", "Seconds.", 2);
        var locks = new Locks(lease);
        var faults = options.Only(
        [
            new("kill a contender", Inject.Kill, Target.Any(Role.Client)),
            new("pause a contender beyond its lease", Inject.Pause, Target.Any(Role.Client), Hold.For(1.5 * lease)),
            new("pause a holder before its write", locks.PauseBeforeWriteAsync),
            new("pause a node", Inject.Pause, Target.Any(Role.Storage), Hold.UpTo(1.5 * lease)),
            new("kill a node", Inject.Kill, Target.Any(Role.Storage)),
        ]);
        return new("locks", "Kills and pauses processes that contend for one lock, and the nodes.")
        {
            Workloads = [locks, .. Extras()],
            Faults = faults,
            Order = Sequence.Shuffled,
            IsDone = run => run.Rounds.Count >= faults.Length && locks.Count >= handovers,
            Rest = Hold.UpTo(2),
            Recovery = Recover.UntilServingAsync,
        };
    }

    public static Drill Jobs(DrillOptions options) => new("jobs", "Kills and pauses processes that share a job, and the nodes.")
    {
        Workloads = [new Jobs(), .. Extras()],
        Faults = options.Only(
        [
            new("kill a runner", Inject.Kill, Target.InTurn(Role.Client)),
            new("pause a runner", Inject.Pause, Target.InTurn(Role.Client), Hold.UpTo(20)),
            new("pause a node", Inject.Pause, Target.InTurn(Role.Storage), Hold.UpTo(20)),
            new("kill a node", Inject.Kill, Target.InTurn(Role.Storage)),
        ]),
        IsDone = After.Time(options.Minutes(10)),
        Rest = Hold.UpTo(10),
        Recovery = Recover.UntilServingAsync,
    };

    public static Drill Midnight(DrillOptions options) => new("midnight", "Three processes have many jobs that are due at once.")
    {
        Hosts = Hosts.Any & ~Hosts.SecondStore,
        Workloads = [new SimultaneousJobs(options.Number("--jobs", "How many.", 1000)), new Calls()],
    };

    public static Drill States(DrillOptions options) => new("states", "Writes grain state while a node is killed each minute.")
    {
        Hosts = Hosts.Any | Hosts.Encryption,
        Workloads = [new States(options.Number("--rate", "Writes a second.", 5000)), .. Extras()],
        Faults = [new("kill a node", Inject.Kill, Target.InTurn(Role.Storage))],
        IsDone = After.Time(options.Minutes(10)),
        Rest = Hold.For(60),
        Recovery = Recover.UntilServingAsync,
    };

    public static Drill Features(DrillOptions options) => Features(options, options.Minutes(30));

    /// <summary>Runs for a duration, but at least until each fault has occurred once.</summary>
    public static Drill Features(DrillOptions options, TimeSpan duration)
    {
        var other = options.File("--mixed-with", "A second doozerd, which the nodes run in turns.");
        var faults = Array.ConvertAll([Inject.Kill, Inject.Wipe, Inject.Stop], each => Drills.Features.Restart(each, other));
        return new("features", "Uses every client feature under light load, while nodes are killed, wiped and stopped.")
        {
            // Its purpose is to find code that the native program lacks.
            Hosts = Hosts.Doozerd,
            Setup = new() { Node = new() { VoterTimeoutSeconds = 4 } },
            Workloads = [new Features(), new Registers(), new Files { WritesPerRound = 20 }, new Watches()],
            Faults = faults,
            IsDone = run => run.Rounds.Count >= faults.Length && run.Elapsed >= duration,
            Rest = Hold.For(Math.Min(5, duration.TotalSeconds)),
        };
    }
}
