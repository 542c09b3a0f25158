namespace Orleans.Doozer.SystemTests.Drills;

// These drills check what an application on embedded silos notices.
internal static partial class Catalog
{
    public static Drill Silos(DrillOptions options)
    {
        var count = options.Number("--deployments", "How often a new version is rolled out.", 10);
        var isInMemory = options.Value<bool>("--memory", "The silos keep nothing on disk.");
        var last = options.File("--last", "The sample application with the last version's packages, to upgrade it instead.");
        var next = options.File("--next", "The same with this version's packages.") ?? Programs.Orders;
        var compresses = options.Value<bool>("--compress", "After the upgrade, turn CompressState on and off.");
        var orders = new Orders();
        var steps = new Deployments(orders);
        var deployments = Enumerable.Repeat(steps.Deploy("deploy a new version"), count);

        // In memory, every stop loses the data, so the silos are never all down.
        Fault[] restarts = isInMemory ? [] : [steps.RestartAll(isKilled: false), steps.RestartAll(isKilled: true)];
        var drill = new Drill("silos", "Loses disks, restarts and deploys the silos of an application under load.")
        {
            Hosts = isInMemory ? Hosts.Individual | Hosts.Secret : Hosts.Silos | Hosts.Secret | Hosts.Routing,
            Setup = new() { Node = new() { IsInMemory = isInMemory, HasWeb = true } },
            Start = steps.StartAsync,
            Workloads = [orders, new Watches { CatchesUpEachRound = false }],
            Faults = [.. Enumerable.Range(0, 3).Select(steps.LoseDisk), .. restarts, .. deployments],
            Recovery = Hold.None,
        };
        if (last is null)
        {
            return drill;
        }

        Fault[] compression = compresses ? [steps.DeployCompression(isOn: true), steps.DeployCompression(isOn: false)] : [];
        return drill with
        {
            // The sample has its own settings, and lacks the loads of the drills' application.
            Hosts = Hosts.Individual,
            Start = steps.StartRelease(last),
            Workloads = [orders],
            Faults = [steps.Deploy("upgrade", silo => silo.Program = next), .. compression, steps.RestartAll(isKilled: true)],
        };
    }

    public static Drill Outages(DrillOptions options) =>
        new("silos outages", "Kills, pauses and partitions storage and routing silos in sequence; needs root and iproute2.")
        {
            Hosts = Hosts.Silos | Hosts.Secret | Hosts.SecondStore,
            Required = Hosts.Routing,
            Setup = new() { HasNetwork = true, RoutingSilos = 2, OrleansClients = 1 },
            Workloads = [new Calls { IsEverywhere = true }, new SecondStore(), new Watches()],
            Faults = options.Only(Drills.Outages.All),
            Order = Drills.Outages.Shuffle,
            IsDone = After.Rounds(options.Number("--faults", "How many faults.", 12)),
            Checks = [Bystanders.WaitBrieflyAsync, Bystanders.KeepLocksAndWatchesAsync],
        };

    public static Drill Partitions(DrillOptions options)
    {
        var grains = new Grains();
        return new("silos partitions", "Partitions silos, and judges the application's grains; needs nftables too.")
        {
            Hosts = Hosts.Silos | Hosts.Secret | Hosts.SecondStore | Hosts.Encryption,
            Required = Hosts.Routing,
            Setup = new() { HasNetwork = true },
            Workloads = [grains, new Calls { IsEverywhere = true }, new SecondStore(), new Watches()],
            Faults = options.Only(new Partitions(grains).All),
            Order = Sequence.Shuffled,
            IsDone = After.Rounds(options.Number("--faults", "How many faults.", 6)),
            Checks = [Bystanders.WaitBrieflyAsync, Bystanders.KeepLocksAndWatchesAsync],
        };
    }

    public static Drill Runbooks(DrillOptions options)
    {
        var membership = options.Value<Membership>("--membership", "Where the silos keep their membership table.");
        var application = options.File("--application", "Another build of the drills' application.");
        var orders = new PlacedOrders();
        var runbooks = new Runbooks(orders, membership, application);
        return new("silos runbooks", "Follows the manual's runbooks for embedded silos under load.")
        {
            Hosts = membership == Membership.WithTheStore ? Hosts.Individual | Hosts.Recommended : Hosts.Individual,
            Required = Hosts.SecondStore,
            Setup = new() { Node = new() { FirstVoters = membership == Membership.External ? 3 : null, HasWeb = true } },
            Start = runbooks.PrepareAsync,
            Workloads = [orders, new Watches()],
            Faults = runbooks.All,
            Recovery = Hold.None,
        };
    }
}
