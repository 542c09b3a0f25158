using System.CommandLine;
using Orleans.Doozer.SystemTests.Application;
using Orleans.Doozer.SystemTests.Capacity;
using Orleans.Doozer.SystemTests.Outages;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Defines this project's command line.</summary>
internal static class ScriptCommands
{
    public static RootCommand Create() => new("Scripts that start real doozerd processes, kill and partition them, and check the replies to clients.")
    {
        CreateFailover(),
        CreateJoin(),
        CreateRestarts(),
        CreateWipes(),
        CreateSurvivors(),
        DamageDrill.CreateCommand(Rounds(), Seed()),
        CreateCuts(),
        CreatePressure(),
        SharedPressure.CreateCommand(Number("--minutes", "How long.", 20), Seed(), Doozerd()),
        Neighbor.CreateCommand(),
        Crowd.CreateCommand(Number("--clients", "How many on each transport.", 1000), Doozerd()),
        CapacityDrill.CreateCommand(Seed()),
        Footprint.CreateCommand(),
        CreateLocks(),
        CreateHolder(),
        CreateBlocked(),
        StarvedProgram.CreateCommand(),
        CreateJobs(),
        CreateMidnight(),
        CreateStates(),
        CreateRunner(),
        CreateInstance(),
        CreateSoak(),
        CreateFeatures(),
        CreateUpgrade(),
        CreateMigrate(),
        CreateKeep(),
        Released.ApiCoverage.CreateCommand(),
        CreateSilos(),
    };

    private static Command CreateFailover()
    {
        var rounds = new Argument<int>("rounds") { Description = "How many times.", DefaultValueFactory = _ => 5 };
        var inOrder = new Option<bool>("--stop") { Description = "Stop it with SIGTERM instead." };
        var command = new Command("failover", "kill -9 of the leader under load; the longest gaps between acknowledged writes.") { rounds, inOrder };
        command.SetAction(async (parsed, _) =>
        {
            await Failover.RunAsync(parsed.GetValue(rounds), parsed.GetValue(inOrder));
            return 0;
        });
        return command;
    }

    private static Command CreateJoin()
    {
        var doozerd = new Option<string>("--doozerd") { Description = "The published file.", Required = true };
        var command = new Command("join", "The published file alone in a folder: a cluster of three, and a fourth that replaces the first.") { doozerd };
        command.SetAction((parsed, stop) => Join.RunAsync(Path.GetFullPath(parsed.GetRequiredValue(doozerd)), stop));
        return command;
    }

    private static Command CreateRestarts()
    {
        var (nodes, rounds, seed, doozerd) = (Nodes(5), Rounds(), Seed(), Doozerd());
        var command = new Command("restarts", "All nodes killed with kill -9 and started in random order, again and again, under load.")
        {
            nodes, rounds, seed, doozerd,
        };
        command.SetAction((parsed, stop) => Restarts.RunAsync(
            Plan(parsed.GetValue(nodes), parsed.GetValue(doozerd)), parsed.GetValue(rounds), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreateWipes()
    {
        var (nodes, rounds, seed, doozerd) = (Nodes(3), Rounds(), Seed(), Doozerd());
        var timeout = Number("--timeout", "Seconds of silence after which a node loses its vote.", 5);
        var command = new Command("wipes", "One node killed with kill -9 and its directory deleted, again and again, under load.")
        {
            nodes, rounds, timeout, seed, doozerd,
        };
        command.SetAction((parsed, stop) => Wipes.RunAsync(
            Plan(parsed.GetValue(nodes), parsed.GetValue(doozerd), "--timeout", $"{parsed.GetValue(timeout)}"),
            parsed.GetValue(rounds), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreateSurvivors()
    {
        var rounds = Rounds();
        var seed = Seed();
        var command = new Command("survivors", "Recovers two stores after three of five disks are lost under load.") { rounds, seed };
        command.SetAction((parsed, stop) => Survivors.RunAsync(parsed.GetValue(rounds), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreateCuts()
    {
        var (seed, doozerd) = (Seed(), Doozerd());
        var hold = Number("--hold", "How many seconds each cut lasts at least.", 15);
        var only = new Option<string[]>("--only")
        {
            Description = "Which cuts, in this order; all unless given.",
            AllowMultipleArgumentsPerToken = true,
            DefaultValueFactory = _ => [.. Cuts.Names],
        };
        only.AcceptOnlyFromAmong([.. Cuts.Names]);
        var command = new Command("cuts", "Five nodes in network namespaces, cut off from each other; needs root and iproute2.") { hold, only, seed, doozerd };
        command.SetAction((parsed, stop) => Cuts.RunAsync(
            Program(parsed.GetValue(doozerd)), TimeSpan.FromSeconds(parsed.GetValue(hold)), parsed.GetRequiredValue(only), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreatePressure()
    {
        var (minutes, seed, doozerd) = (Number("--minutes", "How long.", 30), Seed(), Doozerd());
        var heap = Number("--heap", "The heap limit of each node, in MiB.", Pressure.RecommendedHeapMiB);
        var command = new Command("pressure", "Floods small nodes while links, disks and processes fail; needs root and cc.")
        {
            minutes, heap, seed, doozerd,
        };
        command.SetAction((parsed, stop) => Pressure.RunAsync(
            Program(parsed.GetValue(doozerd)), TimeSpan.FromMinutes(parsed.GetValue(minutes)), parsed.GetValue(heap),
            parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreateLocks()
    {
        var (handovers, lease) = (Number("--handovers", "How often the lock is taken at least.", 2000), Number("--lease", "Seconds.", 2));
        var (seed, doozerd) = (Seed(), Doozerd());
        var command = new Command("locks", "Processes that want one lock, killed and frozen, as are the nodes.") { handovers, lease, seed, doozerd };
        command.SetAction((parsed, stop) => Locks.RunAsync(
            Plan(3, parsed.GetValue(doozerd)), parsed.GetValue(handovers), TimeSpan.FromSeconds(parsed.GetValue(lease)), parsed.GetValue(seed), stop));
        return command;
    }

    /// <summary>Creates the command that runs one lock-holder process.</summary>
    private static Command CreateHolder()
    {
        var (uri, lease) = (new Option<string>("--uri") { Required = true }, Number("--lease", "Seconds.", 2));
        var command = new Command("holder") { uri, lease };
        command.Hidden = true;
        command.SetAction((parsed, stop) => LockHolder.RunAsync(
            parsed.GetRequiredValue(uri), TimeSpan.FromSeconds(parsed.GetValue(lease)), stop));
        return command;
    }

    private static Command CreateBlocked()
    {
        var uri = new Option<string>("--uri") { Required = true };
        var command = new Command("blocked") { uri };
        command.Hidden = true;
        command.SetAction(parsed => BlockedProgram.Run(parsed.GetRequiredValue(uri)));
        return command;
    }

    private static Command CreateJobs()
    {
        var (minutes, seed, doozerd) = (Number("--minutes", "How long.", 10), Seed(), Doozerd());
        var command = new Command("jobs", "Three processes with a job for each second, killed and frozen, as are the nodes.") { minutes, seed, doozerd };
        command.SetAction((parsed, stop) => Jobs.RunAsync(Plan(3, parsed.GetValue(doozerd)), TimeSpan.FromMinutes(parsed.GetValue(minutes)), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreateMidnight()
    {
        var (jobs, doozerd) = (Number("--jobs", "How many.", 1000), Doozerd());
        var command = new Command("midnight", "Three processes with many jobs that are all due at once.") { jobs, doozerd };
        command.SetAction((parsed, stop) => Midnight.RunAsync(Plan(3, parsed.GetValue(doozerd)), parsed.GetValue(jobs), stop));
        return command;
    }

    private static Command CreateStates()
    {
        var (minutes, rate, doozerd) = (Number("--minutes", "How long.", 10), Number("--rate", "Writes a second.", 5000), Doozerd());
        var command = new Command("states", "State of grains, written all the time while a node is killed each minute.") { minutes, rate, doozerd };
        command.SetAction((parsed, stop) => States.RunAsync(
            Plan(3, parsed.GetValue(doozerd)), TimeSpan.FromMinutes(parsed.GetValue(minutes)), parsed.GetValue(rate), stop));
        return command;
    }

    /// <summary>Creates the command that runs one job process.</summary>
    private static Command CreateRunner()
    {
        var (uri, jobs) = (new Option<string>("--uri") { Required = true }, Number("--jobs", "How many.", 1));
        var cron = new Option<string>("--cron") { DefaultValueFactory = _ => "* * * * * *" };
        var command = new Command("runner") { uri, jobs, cron };
        command.Hidden = true;
        command.SetAction((parsed, stop) => JobRunner.RunAsync(parsed.GetRequiredValue(uri), parsed.GetValue(jobs), parsed.GetRequiredValue(cron), stop));
        return command;
    }

    /// <summary>Creates the command that runs one application process of a drill.</summary>
    private static Command CreateInstance()
    {
        var (uri, address) = (new Option<string>("--uri") { Required = true }, new Option<string>("--address") { Required = true });
        var lease = Number("--lease", "Seconds.", 2);
        var isTcp = new Option<bool>("--tcp");
        var command = new Command("instance") { uri, address, lease, isTcp };
        command.Hidden = true;
        command.SetAction((parsed, stop) => Instance.RunAsync(
            parsed.GetRequiredValue(uri), parsed.GetRequiredValue(address), TimeSpan.FromSeconds(parsed.GetValue(lease)),
            parsed.GetValue(isTcp), stop));
        return command;
    }

    private static Command CreateSoak()
    {
        var (minutes, callers) = (Number("--minutes", "How long.", 30), Number("--callers", "How many call at once.", 256));
        var (nodes, doozerd) = (Nodes(3), Doozerd());
        var command = new Command("soak", "Full load, watched for silos that live and are declared dead.") { minutes, callers, nodes, doozerd };
        command.SetAction((parsed, stop) => Soak.RunAsync(
            Plan(parsed.GetValue(nodes), parsed.GetValue(doozerd)), parsed.GetValue(minutes), parsed.GetValue(callers), stop));
        return command;
    }

    private static Command CreateFeatures()
    {
        var (minutes, doozerd) = (Number("--minutes", "How long.", 30), Doozerd());
        var other = new Option<string?>("--mixed-with") { Description = "A second doozerd, which the nodes run in turns." };
        var command = new Command("features", "Every client feature under light load, while nodes are killed, stopped and wiped.")
        {
            minutes, doozerd, other,
        };
        command.SetAction((parsed, stop) => FeatureSoak.RunAsync(
            [Program(parsed.GetValue(doozerd)), Program(parsed.GetValue(other) ?? parsed.GetValue(doozerd))],
            TimeSpan.FromMinutes(parsed.GetValue(minutes)), stop));
        return command;
    }

    private static Command CreateMigrate()
    {
        var old = new Option<string>("--old") { Description = "The doozerd of commit e18b6ce.", Required = true };
        var doozerd = Doozerd();
        var command = new Command("migrate", "Kills three nodes with journal format 3 under load and restarts them as this version.")
        {
            old, doozerd,
        };
        command.SetAction((parsed, stop) =>
            Migration.RunAsync(Path.GetFullPath(parsed.GetRequiredValue(old)), Program(parsed.GetValue(doozerd)), stop));
        return command;
    }

    private static Command CreateUpgrade()
    {
        var (last, doozerd) = (new Option<string>("--last") { Description = "The doozerd of the last version.", Required = true }, Doozerd());
        var command = new Command("upgrade", "Three nodes of the last version become this one, one after the other, while applications write.") { last, doozerd };
        command.SetAction((parsed, stop) => Upgrade.RunAsync(Path.GetFullPath(parsed.GetRequiredValue(last)), Program(parsed.GetValue(doozerd)), stop));
        return command;
    }

    private static Command CreateKeep()
    {
        var root = new Argument<string>("root") { Description = "A copy of the released version, built for release." };
        var commit = new Argument<string>("commit") { Description = "Its short commit hash, which names the baseline's folder." };
        var command = new Command("keep", "Records the compatibility baseline of a release.") { root, commit };
        command.SetAction(parsed =>
            Released.Baseline.Keep(Path.GetFullPath(parsed.GetRequiredValue(root)), parsed.GetRequiredValue(commit)));
        return command;
    }

    private static Command CreateSilos()
    {
        var (deployments, seed) = (Number("--deployments", "How often a new version is rolled out.", 10), Seed());
        var memory = new Option<bool>("--memory") { Description = "They keep nothing on disk." };
        var last = new Option<string?>("--last") { Description = "The application with the last version's packages: it is replaced by --next." };
        var next = new Option<string?>("--next") { Description = "The same with this version's packages." };
        var compress = new Option<bool>("--compress") { Description = "After the upgrade, turn CompressState on and off." };
        var command = new Command(
            "silos", "The store inside the silos of an application: lost disks, restarts and deployments, under load.")
        {
            deployments, memory, last, next, compress, seed,
        };
        command.SetAction((parsed, stop) => parsed.GetValue(last) is { } old
            ? Silos.UpgradeAsync(
                Path.GetFullPath(old), Path.GetFullPath(parsed.GetValue(next) ?? Programs.Orders),
                parsed.GetValue(compress), stop)
            : Silos.RunAsync(parsed.GetValue(deployments), parsed.GetValue(memory), parsed.GetValue(seed), stop));
        command.Add(CreateOutages());
        command.Add(CreatePartitions());
        command.Add(CreateRouted());
        return command;
    }

    private static Command CreateRouted()
    {
        var last = new Option<string>("--last") { Description = "RoutedApplication with the last version's packages.", Required = true };
        var next = new Option<string>("--next") { Description = "The same with this version's packages.", Required = true };
        var seed = Seed();
        var command = new Command("routed", "Upgrades storage and routing silos while each calls two stores.") { last, next, seed };
        command.SetAction((parsed, stop) => RoutedUpgrade.RunAsync(
            Path.GetFullPath(parsed.GetValue(last)!), Path.GetFullPath(parsed.GetValue(next)!), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreateOutages()
    {
        var faults = Number("--faults", "How many faults.", 12);
        var seed = Seed();
        var command = new Command("outages", "Kills, pauses and partitions storage and routing silos in sequence.") { faults, seed };
        command.SetAction((parsed, stop) => OutageDrill.RunAsync(parsed.GetValue(faults), parsed.GetValue(seed), stop));
        return command;
    }

    private static Command CreatePartitions()
    {
        var faults = Number("--faults", "How many faults.", 6);
        var seed = Seed();
        var command = new Command("partitions", "Partitions silos, and judges the application's grains.") { faults, seed };
        command.SetAction((parsed, stop) => OutageDrill.RunPartitionsAsync(parsed.GetValue(faults), parsed.GetValue(seed), stop));
        return command;
    }

    private static Option<int> Nodes(int otherwise) => Number("--nodes", "How many nodes; all vote.", otherwise);

    private static Option<int> Rounds() => Number("--rounds", "How many times.", 20);

    private static Option<int?> Seed() => new("--seed") { Description = "Repeats the random order of an earlier run." };

    private static Option<string?> Doozerd() => new("--doozerd") { Description = "The doozerd to run; the one that was built unless given." };

    private static Option<int> Number(string name, string description, int otherwise)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => otherwise };
        option.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<int>() < 1)
            {
                result.AddError($"{name} must be at least 1");
            }
        });
        return option;
    }

    private static string Program(string? doozerd) => doozerd is null ? Programs.Doozerd : Path.GetFullPath(doozerd);

    private static ClusterPlan Plan(int nodes, string? doozerd, params string[] options) =>
        ClusterPlan.OnLoopback(nodes) with { Program = Program(doozerd), Options = ["--voters", $"{nodes}", .. options] };
}
