namespace Orleans.Doozer.SystemTests.Drills;

// These drills start with the programs of a release, which .ci/upgrade builds.
internal static partial class Catalog
{
    public static Drill Upgrade(DrillOptions options)
    {
        var files = new Files();
        var callers = new Callers(16);
        var upgrades = new Upgrades(options.RequiredFile("--last", "The doozerd of the last version."), files, callers);
        return new("upgrade", "Upgrades three nodes one after the other, while applications write.")
        {
            Hosts = Hosts.Doozerd,
            Start = upgrades.StartAsync,
            Workloads = [callers, new Registers(), files, new Watches()],
            Faults = upgrades.All,
            Recovery = Hold.None,
        };
    }

    public static Drill Migrate(DrillOptions options)
    {
        var old = options.RequiredFile("--old", "The doozerd of any earlier version.");
        var files = new Files { WritesPerRound = 250 };
        return new("migrate", "Kills three nodes of an earlier version under load, and restarts them as this version.")
        {
            Hosts = Hosts.Doozerd,
            Start = StartOldAsync,
            Workloads = [new Registers(), files],
            Faults = [new("kill the old nodes", RestartAsync), new("kill the new nodes", RestartAsync)],
            Recovery = Upgrades.WaitForNewestFormatAsync,
        };

        // In the oldest version, the first node must bootstrap the cluster, and the others attach to it.
        async Task StartOldAsync(DrillRun run)
        {
            foreach (var (index, node) in run.Cluster.Storage.Index())
            {
                node.Program = old;
                node.Plan = node.Plan with { Peers = node.Plan.Peers[..1], History = 100 << index };
                await node.StartAsync();
            }

            run.Print($"the recorded store format is {await Upgrades.WaitForFormatAsync(run)}");
        }

        async Task RestartAsync(DrillRun run)
        {
            // With these histories, a node saves a snapshot about every 1,000 revisions.
            while (files.Count < 2_500)
            {
                await files.BeginRoundAsync();
            }

            await Task.WhenAll(run.Cluster.Storage.Select(node => node.KillAsync()));
            run.Cluster.Storage.ForEach(node => node.Program = run.Cluster.Setup.Doozerd);
            await Recover.StartAllAsync(run);
            await files.BeginRoundAsync();
        }
    }

    public static Drill Routed(DrillOptions options)
    {
        var calls = new RoutedCalls(
            options.RequiredFile("--last", "RoutedApplication with the last version's packages."),
            options.RequiredFile("--next", "The same with this version's packages."));
        return new("silos routed", "Upgrades storage and routing silos while each calls two stores.")
        {
            Hosts = Hosts.Embedded,
            Required = Hosts.Routing,
            Start = Hold.None,
            Workloads = [calls],
            Faults = [.. Enumerable.Range(0, 4).Select(calls.Upgrade)],

            // The additional restart shows what a storage silo of the new version logs while it stops.
            Order = (run, faults) => run.Shuffle(faults).Append(faults[0]),
            Recovery = Hold.None,
        };
    }

    public static Drill UpgradeViews(DrillOptions options)
    {
        var customers = new Customers(
            options.RequiredFile("--last", "The sample application with the last version's packages."),
            options.RequiredFile("--next", "The same with this version's packages."));
        return new("silos views", "Upgrades the sample's three silos one after the other, under sign-ups and queries.")
        {
            Hosts = Hosts.Embedded,
            Start = Hold.None,
            Workloads = [customers],

            // After the rollback, the last version loads its views from states that both versions have written.
            Faults =
            [
                customers.Replace(0, isNew: true), customers.Replace(1, isNew: true), customers.Replace(0, isNew: false),
                customers.Replace(0, isNew: true), customers.Replace(2, isNew: true),
            ],
            Recovery = Hold.None,
        };
    }

    public static Drill UpgradeStreams(DrillOptions options)
    {
        var events = new UpgradedStreams(
            options.RequiredFile("--last", "StreamsSilo with the last version's packages."),
            options.RequiredFile("--next", "The same with this version's packages."));
        return new("streams upgrade", "Upgrades three silos one after the other, while they publish and subscribe.")
        {
            Hosts = Hosts.Embedded,
            Start = Hold.None,

            // The other loads need the silos that the first one starts.
            Workloads = [events, new Purges(), new WaitingEvents()],

            // Both versions first deliver each other's events. The new version then inherits a backlog that both have written.
            // The retry takes the batches that have failed before, during and after the upgrade.
            Faults =
            [
                events.Reject,
                events.Replace(0, isNew: true), events.Replace(0, isNew: false), events.Replace(1, isNew: true),
                events.Reject,
                events.Hold, events.Replace(0, isNew: true), events.Replace(2, isNew: true), events.Release,
                events.Reject, events.Retry,
            ],
            Recovery = Hold.None,
        };
    }
}
