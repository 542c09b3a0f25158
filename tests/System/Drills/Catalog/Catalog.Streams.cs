namespace Orleans.Doozer.SystemTests.Drills;

// These drills compare the acknowledged with the delivered events of Orleans streams.
internal static partial class Catalog
{
    public static Drill Streams(DrillOptions options)
    {
        var events = new StreamEvents();
        return new("streams", "Stops, kills and restores embedded silos that publish and subscribe.")
        {
            Hosts = Hosts.Embedded | Hosts.Secret,
            Required = Hosts.Routing,
            Setup = new() { OrleansClients = 1 },
            Workloads = [events],
            Faults = options.Only(new StreamFaults(events).OfSilos),
        };
    }

    public static Drill SeparateStreams(DrillOptions options)
    {
        var events = new StreamEvents();
        var faults = new StreamFaults(events);
        return new("streams separate", "Kills and restores the doozerd nodes that store an application's events.")
        {
            Hosts = Hosts.Embedded,
            Required = Hosts.Routing,
            Setup = new() { Nodes = 1, OrleansClients = 1 },
            Start = faults.StartWithSeparateClusterAsync,
            Workloads = [events],
            Faults = options.Only(faults.OfSeparateCluster),
        };
    }

    public static Drill Commits(DrillOptions options)
    {
        var orders = new BilledOrders(options.Value<bool>("--two-calls", "Save and publish separately, which loses orders."));
        return new("streams commits", "Kills and restores silos whose grains bill and book orders exactly once.")
        {
            Hosts = Hosts.Embedded | Hosts.Secret | Hosts.Encryption,
            Required = Hosts.Routing,
            Setup = new() { Node = new() { MaxStoreBytes = 16 << 20 } },
            Workloads = [orders],
            Faults = options.Only(new BillingFaults(orders).All),
            IsDone = After.Rounds(options.Number("--rounds", "How many faults.", 12)),
        };
    }

    public static Drill FullStreams(DrillOptions options)
    {
        var resources = options.List("--only", "Which limits.", ["memory", "disk"]);
        return resources.Select(Fill).Reverse().Aggregate((later, drill) => drill with { Next = later });

        static Drill Fill(string resource)
        {
            var events = new StreamEvents();
            var faults = new StreamFaults(events);
            return new("streams full", "Lets a backlog reach the limits of memory and disk, and fills the disks; needs root.")
            {
                Hosts = Hosts.Embedded,
                Setup = new() { OrleansClients = 1 },
                Start = run => new Volumes(run.Cluster, resource).StartAsync(run),
                Workloads = [events],
                Faults = resource == "disk" ? [faults.Flood(resource), faults.FillDisks] : [faults.Flood(resource)],
            };
        }
    }
}
