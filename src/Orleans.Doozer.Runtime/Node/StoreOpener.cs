using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Bootstraps or loads the configured stores before the silo joins its cluster. No replica runs yet.</summary>
internal sealed class StoreOpener(
    OpenStores stores, StoreFactory factory, ReplicaServices services, NodeJournal journal, IMembershipTable table,
    IGrainFactory grains, NodeLocator locator, ISiloList? silos = null)
{
    private const int ConcurrentOpens = 8;

    private readonly StoreBootstrap _bootstrap =
        new(table, services.Identity, grains, locator, services.Options, services.Time, services.Logger)
        {
            Records = journal,
            StartedEmpty = services.Journal.ListStores().Count == 0,
            ReadMembers = () => InheritedFacts.Read(stores.Find(DoozerOptions.DefaultStore)?.Host, services.Self),
        };

    /// <summary>Adds the stores to the table, and returns them.</summary>
    public async Task<List<OpenStore>> OpenAllAsync(CancellationToken cancellationToken)
    {
        var isBootstrapNode = await journal.BootstrapAsync(join: true, cancellationToken);
        var names = services.Options.Stores.Distinct(StringComparer.Ordinal).ToList();
        foreach (var unlisted in services.Journal.ListStores().Except(names, StringComparer.Ordinal))
        {
            StoreLogMessages.Unlisted(services.Logger, unlisted);
            services.Memory.Disk.UnlistedBytes += services.Journal.SizeOf(unlisted);
        }

        CapacityLog.CheckFixedCosts(names.Count, services.Memory.Files, services.DiskShare, services.Logger);
        try
        {
            // The first store determines the cluster of the others. If it is the default store, it also describes the nodes.
            var first = names.Find(name => name == DoozerOptions.DefaultStore) ?? names[0];
            await OpenAsync(await DecideAsync(first, isBootstrapNode, cancellationToken), cancellationToken);

            // A silo waits for the creator of an in-memory store. In different orders, two silos could wait for each other.
            var others = new List<Decision>();
            foreach (var name in names.Except([first]).Order(StringComparer.Ordinal))
            {
                others.Add(await DecideAsync(name, isBootstrapNode, cancellationToken));
            }

            await Parallel.ForEachAsync(
                others,
                new ParallelOptions { MaxDegreeOfParallelism = ConcurrentOpens, CancellationToken = cancellationToken },
                (decision, token) => new(OpenAsync(decision, token)));
        }
        catch (Exception exception) when (exception.GetBaseException() is OutOfMemoryException)
        {
            var dataBytes = DiskSpace.DataBytes(services.Identity.Directory?.Path) ?? 0;
            throw new OrleansConfigurationException(ProcessLimits.DescribeShortage(0, dataBytes, memory: 0)!);
        }

        return names.ConvertAll(stores.GetStore);
    }

    private async Task<Decision> DecideAsync(string name, bool isBootstrapNode, CancellationToken cancellationToken)
    {
        var hasState = StoreLoader.HasState(services.Journal, name, services.Identity.Directory?.Path ?? "memory");
        return new(name, hasState, await _bootstrap.DecideAsync(name, hasState, isBootstrapNode, cancellationToken));
    }

    private async Task OpenAsync(Decision decision, CancellationToken cancellationToken)
    {
        var (name, hasState, row) = decision;
        if (row?.BootstrapNode == services.Self)
        {
            if (!hasState)
            {
                await CreateAsync(name, row.ClusterId, cancellationToken);
            }

            await FirstEntries.CompleteAsync(services.Journal, name, services.Self, services.Options, cancellationToken);
        }

        var store = factory.Create(name, services);
        if (store.IsJoining && !services.Options.MustJoin(name))
        {
            store.Agent.Missing = new(store.Host, services, _bootstrap, journal);
        }

        if (!hasState && !services.Options.InMemory)
        {
            store.Host.CopyStarted = (clusterId, token) => _bootstrap.Table.MoveToDiskAsync(name, clusterId, token);
        }

        var wasMember = store.Host.Machine is { } loaded && ControlFiles.Address(loaded.Current, services.Self) is not null;
        if (!wasMember && services.Options.InheritsFromDefault(name))
        {
            store.Agent.InheritsFrom = stores.GetStore(DoozerOptions.DefaultStore);
        }

        stores.Add(store);
        if (hasState && store.Host.Machine is { } machine)
        {
            StoreLogMessages.Continued(services.Logger, name, services.Self, machine.Applied, machine.Current.Revision);
        }
        else if (store.IsJoining && !store.Host.Repair.IsRebuilding)
        {
            StoreLogMessages.Joining(services.Logger, name, services.Self);
        }
    }

    private async Task CreateAsync(string name, string clusterId, CancellationToken cancellationToken)
    {
        await journal.RecordBootstrapAsync(clusterId, cancellationToken);
        var state = FirstEntries.CreateState(clusterId, services, isRunning: false);
        await journal.SaveFirstStateAsync(name, state, cancellationToken);
        StoreLogMessages.Bootstrapped(services.Logger, name, services.ClusterId, services.Self);
        _bootstrap.WarnIfAlone(name, silos);
    }

    private sealed record Decision(string Name, bool HasState, StoreRow? Row);
}
