using System.Globalization;
using System.Text;
using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>Disaster recovery: creates a new cluster from one surviving node after the permanent loss of a majority.</summary>
internal static class Recovery
{
    private const string NoDataMessage = "--recover: this node had joined a cluster, but has none of its data; "
        + "recover another node. If none has any, the disk of the first node was lost before the others had a copy: "
        + "delete the data directories of all nodes, and start them again without --recover";

    private const string Store = "default";

    /// <summary>Prints the consequences, asks for confirmation, and recovers the cluster.</summary>
    /// <param name="input">The operator's input, or null without a terminal.</param>
    /// <returns>The message for the operator.</returns>
    /// <exception cref="SettingsException">Recovery does not apply or was not confirmed. Nothing has changed.</exception>
    public static async Task<string> RunAsync(
        SiloSettings settings, TextReader? input, ILoggerFactory loggers, CancellationToken cancellationToken)
    {
        var directory = Path.GetFullPath(settings.DataDirectory!);
        if (!JournalFile.Exists(directory))
        {
            throw new SettingsException($"--recover: no node has stored anything in '{directory}'; "
                + "give the data directory of the node with -d. "
                + "To start it as a new node, which joins the cluster, leave out --recover");
        }

        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = directory });

        // A service passes the same options at every start. A second recovery therefore needs a terminal or this node's id.
        var cluster = ClusterIncarnation.Parse(identity.ClusterId ?? "");
        if (IdentityRules.IsLeftoverRecover(cluster, identity.Self, settings.Yes, canAsk: input is not null))
        {
            return DescribeDone(identity.Self);
        }

        var (store, decided) = (identity.ClusterId is null ? null : await ReadAsync(identity, loggers))
            ?? throw new SettingsException(NoDataMessage);
        var (decision, others) = await DecideAsync(store, cluster, identity.Self, settings, cancellationToken);
        if (decision.Outcome != IdentityOutcome.Continue)
        {
            return decision.Reason == IdentityReason.AlreadyRecovered
                ? DescribeDone(identity.Self) : throw new SettingsException(DescribeRefusal(decision));
        }

        var file = string.Create(CultureInfo.InvariantCulture, $"before-recovery-{DateTime.UtcNow:yyyyMMdd-HHmmss}.db");
        await Console.Error.WriteAsync(Describe(store, decided, others, Path.Combine(directory, file)));
        await RequireYesAsync(identity.Self, settings.Yes, input, cancellationToken);
        var (files, revision) = await SuccessorCluster.RunAsync(
            store, (identity.ClusterId!, file), AccessEntry.Directory, settings, loggers, cancellationToken);
        var names = string.Join(", ", others.Select(other => other.Address));
        return string.Create(
                CultureInfo.InvariantCulture, $"a new cluster has the {files} files and continues at revision {revision}. ")
            + $"Now start every other node with an empty data directory and its usual options: {names}, and any non-voters. "
            + "A node with its old data is fenced and exits at startup. Remove --recover from this node's command";
    }

    private static string DescribeDone(NodeId self) =>
        "--recover has no effect, because this node's cluster has been recovered already; "
        + "take --recover and --yes out of its start command. "
        + $"If a majority of the disks is lost again, use --recover at a terminal, or --recover --yes {self} in a script";

    /// <summary>Reads a stopped node's store and the last revision known to be decided; null if the node has no data.</summary>
    public static async Task<(StoreView Store, Revision Decided)?> ReadAsync(NodeIdentity identity, ILoggerFactory loggers)
    {
        using var metrics = DoozerMetrics.CreateUnpublished();
        await using var journal = new NodeJournal(identity, new NodeFault(() => { }), metrics, loggers);
        return journal.Journal.LoadSnapshot(Store) is { } saved
            ? SurvivingReplica.Replay(SnapshotCodec.Decode(saved.Chunks), journal.Journal.Load(Store))
            : null;
    }

    /// <summary>Asks the nodes on the list and those that the data names, and applies the recovery rule.</summary>
    private static async Task<(IdentityDecision Decision, List<OtherNode> Others)> DecideAsync(
        StoreView store, ClusterIncarnation cluster, NodeId self, SiloSettings settings, CancellationToken cancellationToken)
    {
        using var probe = new PeerProbe(settings);
        var members = ControlFiles.Nodes(store).Where(node => node != self)
            .ToDictionary(node => node, node =>
                ControlFiles.Text(store, ControlFiles.NodeFile(node, RegisterReconciler.AddressFile)));
        var peers = await probe.ProbeAllAsync(members.Values.OfType<string>(), cancellationToken);
        var decision = IdentityRules.Recover(new(cluster, self, members.Keys, [.. ControlFiles.Voters(store)]), peers);
        if (decision.Reason != IdentityReason.OtherCluster && ControlFiles.Voters(store).Count == 0)
        {
            throw new SettingsException(NoDataMessage);
        }

        return (decision, [.. members.Select(member => new OtherNode(
            member.Key, ControlFiles.Address(store, member.Key) ?? "", peers.Exists(peer => peer.Address == member.Value)))]);
    }

    private static string DescribeRefusal(IdentityDecision decision)
    {
        var peer = decision.Peer is null ? null
            : HostAddress.Parse("-a", decision.Peer.Address, 0).Minus(SiloSettings.RegisterOffset).ToString();
        return decision.Reason switch
        {
            IdentityReason.OtherCluster =>
                $"--recover: the node at {peer} belongs to another cluster. If that cluster is new and "
                + "empty, stop its nodes, move their data away, and repeat --recover. If it replaced this node's cluster, "
                + "start this node with a new, empty data directory and without --recover. Keep this directory: its files may "
                + "exist nowhere else, and 'doozerd --dump' exports them",
            IdentityReason.OtherSurvivors =>
                $"--recover: the node at {peer} also has data of this cluster. 'doozer status' shows "
                + "which node has the highest revision: stop the others, and recover that one",
            _ => "--recover: nothing is lost, a majority is here" + (peer is null ? "" : $" (the node at {peer} has a quorum)")
                + "; start this node without --recover. "
                + "If its disk was replaced since this data was written, use an empty directory",
        };
    }

    private static string Describe(StoreView store, Revision decided, List<OtherNode> others, string file)
    {
        var text = new StringBuilder();
        text.AppendLine(CultureInfo.InvariantCulture, $"Recovery creates a new cluster from this node's data.");
        var files = store.Walk(Glob.Everything)
            .Count(file => !ControlFiles.Contains(file.Path) && store.LeaseOf(file.Path).IsNone);
        text.AppendLine(CultureInfo.InvariantCulture,
            $"Kept:     {files} files as of revision {store.Revision}, and the access tokens ('doozer access').");
        if (store.Revision > decided)
        {
            text.AppendLine(CultureInfo.InvariantCulture,
                $"          The changes after revision {decided} may not have been acknowledged. They are kept.");
        }

        text.AppendLine("Missing:  writes that only the lost nodes acknowledged. All locks and leases; "
            + "their holders must acquire them again.");
        text.AppendLine("Fenced permanently:");
        foreach (var other in others)
        {
            text.AppendLine(CultureInfo.InvariantCulture,
                $"          {other.Node}  {other.Address}  {(other.IsReplaced ? "its disk was replaced" : "does not answer")}");
        }

        text.AppendLine(
            "          If they are only down or unreachable, answer no, and nothing is lost. After a yes, never start them on");
        text.AppendLine("          their old data: they learn that they are fenced only from a running node of the new cluster.");
        text.AppendLine(CultureInfo.InvariantCulture, $"Old data: stays in {file}, until you delete it.");
        return text.ToString();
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
            throw new SettingsException($"--recover: nothing has changed; --yes names node {yes}, but this is node {self}. "
                + "If it was recovered before, leave out both options");
        }

        if (input is null)
        {
            throw new SettingsException($"--recover: nothing has changed; if this is what you want, add --yes {self}");
        }

        await Console.Error.WriteAsync("Are the disks of these nodes permanently lost? Type yes or no: ");
        var answer = await Task.Run(input.ReadLine, cancellationToken).WaitAsync(cancellationToken);
        if (answer?.Trim() != "yes")
        {
            throw new SettingsException("--recover: nothing has changed");
        }
    }

    /// <summary>Another node of the cluster, and whether a node with a new disk answers at its address.</summary>
    private sealed record OtherNode(NodeId Node, string Address, bool IsReplaced);
}
