namespace Orleans.Doozer.SystemTests.Drills;

// These drills load the nodes up to their limits.
internal static partial class Catalog
{
    public static Drill Pressure(DrillOptions options) => Pressure(options, options.Minutes(30));

    public static Drill Pressure(DrillOptions options, TimeSpan duration)
    {
        var locks = new HeldLocks();
        var crashes = Crashes.SinglyOrInPairs(
            [Inject.Throttle, Inject.CutLink, Inject.HangDisk, Inject.Pause, Inject.Kill, Inject.Wipe],
            Hold.UpTo(Math.Min(20, duration.TotalSeconds / 2)));
        var faults = options.Only(duration > HeldLocks.Stall ? [.. crashes, locks.HangFollowers] : crashes);
        Workload[] holders = faults.Contains(locks.HangFollowers) ? [locks] : [];
        return new("pressure", "Floods small nodes while links, disks and processes fail; needs root, iproute2 and cc.")
        {
            // The floods fill the memory that all stores share, so a second one would reject its writes.
            Hosts = Hosts.Any & ~Hosts.SecondStore,
            Setup = new() { HasNetwork = true, HeapMiB = options.Number("--heap", "A node's heap in MiB.", RecommendedHeapMiB) },
            Start = HungDisks.StartAsync,
            Workloads =
            [
                new Floods { MustFillStore = duration >= TimeSpan.FromMinutes(10) },
                new Registers { Timeout = ShortTimeout, Pause = TimeSpan.FromMilliseconds(20) },

                // These files stay in the store, so they are slow enough for a long run.
                new Files { Timeout = ShortTimeout, Pause = TimeSpan.FromSeconds(0.5), WritersPerNode = 1, WritesPerRound = 0 },
                new Calls(),
                new Watches { MayBeRejected = true },
                .. holders,
            ],
            Faults = faults,

            // The stall comes first, so that every run reaches it.
            Order = (run, all) => run.Shuffle(all).OrderBy(fault => fault != locks.HangFollowers),
            IsDone = After.Time(duration),
            Recovery = Recover.Within(TimeSpan.FromSeconds(120)),
        };
    }

    public static Drill Neighbors(DrillOptions options) =>
        new("neighbors", "Runs an application on small nodes, while other access tokens flood them.")
        {
            Hosts = Hosts.Doozerd,
            Required = Hosts.Secret,
            Setup = new() { HeapMiB = RecommendedHeapMiB },
            Workloads = [new Tenants()],
            Faults = [new("the floods continue", Hold.For(0.5))],
            IsDone = After.Time(options.Minutes(20)),
            Recovery = Hold.None,
        };

    public static Drill Crowd(DrillOptions options)
    {
        var crowd = new Crowd(options.Number("--clients", "How many on each transport.", 1000));
        return new("crowd", "Many clients transfer 1 MiB at once on a small node.")
        {
            Hosts = Hosts.Doozerd,
            Required = Hosts.Secret,
            Setup = new() { Nodes = 1, HeapMiB = RecommendedHeapMiB, Node = new() { HasWeb = true } },
            Start = run => run.Cluster.StartAsync(),
            Workloads = [crowd],
            Faults = options.Only(crowd.Transports),
            Recovery = Hold.None,
        };
    }

    public static Drill Capacity(DrillOptions options)
    {
        var resources = options.List("--only", "Which limits.", ["size", "memory", "disk"]);
        var counts = options.List("--stores", "How many stores.", [1, 3]);
        return resources.SelectMany(_ => counts, Fill).Reverse().Aggregate((later, drill) => drill with { Next = later });

        static Drill Fill(string resource, int stores)
        {
            var capacity = new Capacity(resource);
            string[] others = [.. Enumerable.Range(1, stores - 1).Select(number => $"store{number}")];
            return new("capacity", "Fills three silos to each limit, and empties them; needs root.")
            {
                Hosts = Hosts.Recommended,
                Setup = new() { Node = new() { OtherStores = others } },
                Start = Hold.None,
                Workloads = [capacity, new Watches()],
                Order = (run, _) => capacity.ListSteps(run),
            };
        }
    }

    public static Drill Soak(DrillOptions options)
    {
        var callers = new Callers(options.Number("--callers", "How many call at once.", 256));
        return new("soak", "Saturates the nodes, none of which may be declared dead.")
        {
            Setup = AllVote(options.Nodes(3)),
            Workloads = [new FalseDeaths(), callers, new SoakChart(callers), .. Extras()],
            Faults = [new("a minute of full load", Hold.For(60))],
            IsDone = After.Rounds((int)options.Minutes(30).TotalMinutes),
            Recovery = Hold.None,
            Checks = [Bystanders.KeepLocksAndWatchesAsync],
        };
    }
}
