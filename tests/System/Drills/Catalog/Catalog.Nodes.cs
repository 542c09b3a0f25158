namespace Orleans.Doozer.SystemTests.Drills;

// These drills kill, wipe, damage and partition the storage nodes.
internal static partial class Catalog
{
    public static Drill Failover(DrillOptions options)
    {
        const string Gap = "longest gap between writes";
        var files = new Files { WritersPerNode = 4, Pause = TimeSpan.Zero, WritesPerRound = 1000 };
        var injection = options.Value<bool>("--stop", "Stop the leader with SIGTERM instead.") ? Inject.Stop : Inject.Kill;
        return new("failover", "Kills the leader under load, and measures the longest gaps between acknowledged writes.")
        {
            Workloads = [files, .. Extras()],
            Faults = [new($"{injection.Name} the leader", injection, Target.Leader, MeasureGapAsync)],
            IsDone = After.Rounds(options.Argument("rounds", "How many times.", 5)),
            Rest = WarmUpAsync,
            Recovery = Recover.UntilServingAsync,
            Checks = [Bystanders.KeepLocksAndWatchesAsync],
            FinalChecks = [Check.Median(Gap, doozerd: Deadline.Of(0.1), silos: Deadline.Of(5))],
        };

        // The first writes warm up the nodes, so that the results are comparable with those of other systems.
        async Task WarmUpAsync(DrillRun run)
        {
            // Each wait has a time limit, which must detect only a hang.
            while (files.Count < 20_000)
            {
                await files.WaitForWritesAsync(1000);
            }

            files.Load.ResetGap();
        }

        async Task MeasureGapAsync(DrillRun run)
        {
            await files.WaitForWritesAsync(1000);
            run.Measure(Gap, files.Load.LongestGap);
        }
    }

    public static Drill Join(DrillOptions options) =>
        new("join", "Runs the published doozerd alone in a folder: three nodes, and a fourth that replaces the first.")
        {
            Hosts = Hosts.Doozerd | Hosts.Secret,
            Setup = new() { Nodes = 4 },
            Start = Joins.StartFirstAsync,
            Faults = Joins.All,
            Recovery = Hold.None,
        };

    public static Drill Restarts(DrillOptions options)
    {
        var files = new Files { ChecksEachRound = true };
        return new("restarts", "Kills all nodes under load, and starts them in random order.")
        {
            Setup = AllVote(options.Nodes(5)),
            Workloads = [new Registers(), files, .. Extras()],
            Faults = [Crashes.RestartAll(files)],
            IsDone = After.Rounds(options.Rounds()),
            Rest = Hold.UpTo(3),
            Checks = [Check.KeepsIdsAsync],
        };
    }

    public static Drill Wipes(DrillOptions options)
    {
        var nodes = options.Nodes(3);
        var timeout = options.Number("--timeout", "Seconds of silence after which a node loses its vote.", 5);
        return new("wipes", "Kills one node at a time under load, and deletes its directory.")
        {
            Setup = new() { Nodes = nodes, Node = new() { Voters = nodes, VoterTimeoutSeconds = timeout } },
            Workloads = [new Registers(), new Files { ChecksEachRound = true }, .. Extras()],
            Faults = [Crashes.WipeOne],
            IsDone = After.Rounds(options.Rounds()),
            Rest = Hold.UpTo(3),
            Checks = [Check.KeepsIdsAsync, Bystanders.KeepLocksAndWatchesAsync],
        };
    }

    public static Drill Survivors(DrillOptions options)
    {
        var survivors = new Survivors();
        return new("survivors", "Recovers two stores after three of five disks are lost under load; needs root.")
        {
            Required = Hosts.SecondStore,

            // A long election timeout gives a partitioned leader the time to extend its log.
            Setup = new() { Nodes = 5, HasNetwork = true, Node = new() { ElectionTimeoutMs = 1000 } },
            Start = Hold.None,
            Workloads = [survivors, new Calls { MayLoseWrites = true }, new Watches()],
            Faults = survivors.Losses,
            IsDone = After.Rounds(options.Rounds()),
            Recovery = Hold.None,
        };
    }

    public static Drill Damage(DrillOptions options)
    {
        var files = new Files();
        return new("damage", "Damages the journals of nodes that replace themselves.")
        {
            // The individual calls have no setting for the replacement.
            Hosts = Hosts.Recommended | Hosts.Doozerd,
            Required = Hosts.SecondStore,
            Setup = new() { Node = new() { ReplacesDamaged = true } },
            Workloads = [new SecondStore { Patience = TimeSpan.Zero }, new Registers(), files, new Calls(), new Watches()],
            Faults = options.Only(new Damage(files).All),
            Order = Sequence.Shuffled,
            IsDone = After.Rounds(options.Rounds()),
            Checks = [Check.HasEqualChecksumsAsync, Bystanders.KeepLocksAndWatchesAsync],
            FinalChecks = [Check.IsHealthyAsync],
        };
    }

    public static Drill Cuts(DrillOptions options)
    {
        var registers = new Registers { Timeout = ShortTimeout };
        var hold = TimeSpan.FromSeconds(options.Number("--hold", "How many seconds each cut lasts at least.", 15));
        return new("cuts", "Partitions the nodes in various ways; needs root and iproute2.")
        {
            Setup = AllVote(options.Nodes(5)) with { HasNetwork = true },
            Workloads = [registers, new Files { Timeout = ShortTimeout, ChecksEachRound = true }, .. Extras()],
            Faults = options.Only(new Cuts(registers, hold).All),
            Checks = [Check.KeepsIdsAsync],
        };
    }

    public static Drill Elastic(DrillOptions options)
    {
        var registers = new Registers { Pause = TimeSpan.FromMilliseconds(200), IsContinuous = true };
        var scaling = new Scaling(registers);
        var isExternal = options.Value<bool>("--external-table", "Keep the membership table in another cluster.");
        return new("elastic", "Scales, replaces and stops a cluster under load, without an operator.")
        {
            Hosts = isExternal ? Hosts.Individual | Hosts.SecondStore : Hosts.Any,
            Setup = new()
            {
                Nodes = Scaling.Nodes,
                Node = new() { VoterTimeoutSeconds = 8, ElectionTimeoutMs = 1000, ConnectTimeoutSeconds = 15 },
            },
            Start = isExternal ? ExternalTable.StartAsync : Hold.None,
            Workloads = [registers, new Calls(), new Watches()],
            Faults = scaling.All,
            Recovery = scaling.RecoverAsync,
        };
    }
}
