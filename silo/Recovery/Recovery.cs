using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Doozer.Silo;

/// <summary>Disaster recovery: creates a new cluster from the surviving nodes after the permanent loss of a majority.</summary>
internal static class Recovery
{
    private const string NoDataMessage = "cannot recover: this node had joined a cluster, but has none of its data; "
        + "recover another node. If none has any, not even in a damaged-copy, restore a backup. Without one, only an empty "
        + "cluster is possible: delete the data directories of all nodes, and start them normally";

    /// <summary>Prints the consequences, asks for confirmation, and recovers all stores.</summary>
    /// <param name="input">The operator's input, or null without a terminal.</param>
    /// <returns>The message for the operator.</returns>
    /// <exception cref="SettingsException">Recovery does not apply or was not confirmed. Nothing has changed.</exception>
    public static async Task<string> RunAsync(
        SiloSettings settings, TextReader? input, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var directory = Path.GetFullPath(settings.DataDirectory!);
        if (!JournalFile.HasAnyPart(directory))
        {
            throw new SettingsException($"cannot recover: no node has stored anything in '{directory}'; "
                + "give the data directory of the node with -d. To add it as a new node, start it normally");
        }

        using var data = DataDirectory.OpenForReading(directory);
        var cluster = ClusterIncarnation.Parse(data.ClusterId ?? "");
        var journal = new StoppedJournal(data);
        if ((journal.Damage is null && journal.ListStores().Count == 0) || data.ClusterId is null)
        {
            throw new SettingsException(DescribeNoData(directory));
        }

        foreach (var omitted in Survivors.DescribeOmittedCopies(data, settings))
        {
            await Console.Error.WriteLineAsync($"doozerd: WARNING: {omitted}", CancellationToken.None);
        }

        var survivors = Survivors.Read(data, journal, settings);
        var surviving = survivors.Stores;
        var isDamaged = journal.Damage is not null;
        var register = FindRegister(settings, journal, surviving[0].View);
        var (decision, others) = await DecideAsync(surviving, cluster, data.Node, isDamaged, settings, cancellationToken);
        if (isDamaged && decision.Reason == IdentityReason.ClusterIsRunning)
        {
            throw new SettingsException("cannot recover: other nodes are running. If 'doozer status' shows a quorum, nothing is "
                + "lost: start this node with an empty data directory. Otherwise stop all nodes first");
        }

        if (decision.Outcome != IdentityOutcome.Continue)
        {
            throw new SettingsException($"cannot recover: {DescribeRefusal(decision, settings)}");
        }

        // A rollback must not start a node from a damaged journal, so that gets another name.
        var prefix = isDamaged ? "damaged" : "before-recovery";
        var file = string.Create(CultureInfo.InvariantCulture, $"{prefix}-{DateTime.UtcNow:yyyyMMdd-HHmmss}.db");
        await Console.Error.WriteAsync(RecoveryPlan.Describe(settings, survivors, others, Path.Combine(directory, file)),
            CancellationToken.None);
        await RequireYesAsync(data.Node, settings.Yes, input, cancellationToken);
        var successor = new SuccessorCluster(settings, new(cluster.Text, register, file, isDamaged), loggers);
        var created = await successor.CreateAsync(
            surviving.ToDictionary(store => store.Name, store => store.View), cancellationToken);
        var result = SuccessorCluster.Describe(
            created.Stores, store => $"a new cluster has the {store.Files} files and continues at revision {store.Revision}");
        if (survivors.LossWarning is { } loss)
        {
            result += $". {loss}";
        }

        var names = $": {string.Join(", ", others.Select(other => other.Address))}, and any non-voters";
        result += $". {successor.DescribeNextStep(created.Stores, names)}";
        if (RecoveryPlan.DescribeNodeList(settings) is { } list)
        {
            result += $". They need the list {list}";
        }

        return $"{result}. Never start a node with its old data.\n{created.DescribeCheck(settings)}";
    }

    private static string DescribeNoData(string directory)
    {
        if (!DamagedCopy.Exists(directory))
        {
            return NoDataMessage;
        }

        return $"cannot recover: this node's only data is its old journal in '{DamagedCopy.PathIn(directory)}'; recover another "
            + "node with --intact-prefix, and name a copy of that directory with --survivor. If no other node has data, move "
            + "that directory into the data directory's place, and recover this node with --intact-prefix";
    }

    /// <summary>Finds the node's votes in the membership register, and checks that the options fit the directory.</summary>
    private static RegisterVotes? FindRegister(SiloSettings settings, StoppedJournal journal, StoreView view)
    {
        if (settings.Embedded is { Address: not null } embedded)
        {
            var votes = embedded.Directory is { } directory
                ? SuccessorRegister.ReadSeparate(directory)
                : RecordedVotes.Load(journal.GetRecord);
            return votes is { ClusterId.Length: > 0 } ? votes : throw new SettingsException(
                "cannot recover: this silo's membership data was not found. If it passes a directory to UseDoozerClustering, "
                + "name that with --membership-data. With another membership provider, use --external-membership");
        }

        // Every doozerd node publishes the address of its register.
        var nodes = ControlFiles.Nodes(view);
        var isEmbedded = nodes.Count > 1 && nodes.All(node => RegisterOf(view, node) is null);
        if (isEmbedded && settings.Embedded is null)
        {
            throw new SettingsException("cannot recover: this directory belongs to an embedded silo. "
                + "If it calls UseEmbeddedDoozer, give its Orleans__Doozer__ variables or --settings. "
                + "Add --silo and --silos if it calls UseDoozerClustering, and --external-membership otherwise");
        }

        return null;
    }

    /// <summary>Asks the nodes on the list and those that the data names, and applies the recovery rule.</summary>
    private static async Task<(IdentityDecision Decision, List<OtherNode> Others)> DecideAsync(
        IReadOnlyList<SurvivingStore> stores, ClusterIncarnation cluster, NodeId self, bool isDamaged, SiloSettings settings,
        CancellationToken cancellationToken)
    {
        var members = stores
            .SelectMany(store => ControlFiles.Nodes(store.View).Select(node =>
                (Node: node, Address: ControlFiles.Address(store.View, node) ?? "", Register: RegisterOf(store.View, node))))
            .Where(member => member.Node != self).DistinctBy(member => member.Node).ToList();
        using var probe = new PeerProbe(settings);
        var peers = await probe.ProbeAllAsync(members.Select(member => member.Register).OfType<string>(), cancellationToken);
        var facts = stores.Select(store =>
            new SurvivorFacts(cluster, self, [.. members.Select(member => member.Node)], [.. ControlFiles.Voters(store.View)])
            {
                IsDamaged = isDamaged,
            });
        var decision = IdentityRules.RecoverStores([.. facts], peers, mustAllBeStopped: settings.Embedded is not null);
        if (decision.Reason != IdentityReason.OtherCluster && stores.All(store => ControlFiles.Voters(store.View).Count == 0))
        {
            throw new SettingsException(NoDataMessage);
        }

        return (decision, members.ConvertAll(member =>
            new OtherNode(member.Node, member.Address, peers.Exists(peer => peer.Address == member.Register))));
    }

    /// <summary>Returns the register address of a doozerd node, or null for an embedded silo.</summary>
    private static string? RegisterOf(StoreView view, NodeId node)
    {
        var isEmbedded = ControlFiles.Text(view, ControlFiles.NodeFile(node, NodeFileNames.Embedded)) is not null;
        return isEmbedded ? null : ControlFiles.Text(view, ControlFiles.NodeFile(node, NodeFileNames.Register));
    }

    private static string DescribeRefusal(IdentityDecision decision, SiloSettings settings)
    {
        if (settings.Embedded is not null && decision.Peer is { } silo)
        {
            return $"the silo at {silo.Address} is still running; stop all silos first";
        }

        var peer = decision.Peer is null ? null
            : HostAddress.Parse("-a", decision.Peer.Address, 0).Minus(SiloSettings.RegisterOffset).ToString();
        return decision.Reason switch
        {
            IdentityReason.OtherCluster =>
                $"the node at {peer} belongs to another cluster. If that cluster is new and "
                + "empty, stop its nodes, move their data away, and repeat the recovery. If it replaced this node's cluster, "
                + "start this node normally with a new, empty data directory. Keep this directory: its files may "
                + "exist nowhere else, and 'doozerd --dump' exports them",
            IdentityReason.OtherSurvivors =>
                $"the node at {peer} also has data of this cluster. Stop all survivors, "
                + "and name a copy of each other one's data directory with --survivor",
            _ => "nothing is lost, a majority is here" + (peer is null ? "" : $" (the node at {peer} has a quorum)")
                + "; start this node normally. If its disk was replaced since this data was written, use an empty directory",
        };
    }

    private static async Task RequireYesAsync(NodeId self, string? yes, TextReader? input, CancellationToken cancellationToken)
    {
        if (yes == self.Value)
        {
            return;
        }

        if (yes is not null)
        {
            // A recovered node has a new id, so options left in a script cannot fence the other nodes when all start together.
            throw new SettingsException($"nothing has changed; --yes names node {yes}, but this is node {self}. "
                + "If it was recovered before, start it normally");
        }

        if (input is null)
        {
            throw new SettingsException($"nothing has changed; if this is what you want, add --yes {self}");
        }

        const string Question = "Are the disks that were not read permanently lost?";
        if (!await DirectoryPreparation.ConfirmAsync(Question, input, cancellationToken))
        {
            throw new SettingsException("the recovery was not confirmed; nothing has changed");
        }
    }
}
