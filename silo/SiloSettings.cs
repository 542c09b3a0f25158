using System.Net;
using Doozer.Silo.Web;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Stores;
using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>What the command line, the environment and appsettings say, checked and complete.</summary>
/// <param name="Listen">Where Doozer's clients connect.</param>
/// <param name="Name">How the node is known to the others, as it was written.</param>
/// <param name="Attach">Membership registers of nodes of the cluster, this one perhaps among them; empty to found one.</param>
/// <param name="Boot">The Doozer in which the cluster is found or made by its name; null for none.</param>
/// <param name="ClusterName">The cluster's name.</param>
/// <param name="DataDirectory">Where the node keeps its state; null to keep nothing.</param>
/// <param name="History">Revisions that stay readable.</param>
/// <param name="Pulse">How often the node tells how far it is.</param>
/// <param name="Voters">Up to how many nodes vote.</param>
/// <param name="VoterTimeout">After how long a silence a node loses its vote.</param>
/// <param name="Zone">The zone the node is in; null when it tells none.</param>
/// <param name="SiloPort">Where the other silos connect.</param>
/// <param name="GatewayPort">Where Orleans clients connect.</param>
/// <param name="RegisterPort">Where the membership register listens.</param>
/// <param name="Identity">Its own certificate, and whom it lets in; null when nothing is encrypted.</param>
/// <param name="IsInsecure">Whether other machines may connect though nobody has to prove anything.</param>
/// <param name="Web">The web view; null for none.</param>
/// <param name="ReadWriteSecret">Allows everything; null or empty when there is none.</param>
/// <param name="ReadOnlySecret">Allows reading; null or empty when there is none.</param>
/// <param name="Notices">What the operator should know about options that have no effect.</param>
internal sealed record SiloSettings(
    IPEndPoint Listen,
    ServerAddress Name,
    IReadOnlyList<ServerAddress> Attach,
    DoozerUri? Boot,
    string ClusterName,
    string? DataDirectory,
    int History,
    TimeSpan Pulse,
    int Voters,
    TimeSpan VoterTimeout,
    string? Zone,
    int SiloPort,
    int GatewayPort,
    int RegisterPort,
    ClusterIdentity? Identity,
    bool IsInsecure,
    WebSettings? Web,
    string? ReadWriteSecret,
    string? ReadOnlySecret,
    IReadOnlyList<string> Notices)
{
    public const int SiloOffset = 10_000;
    public const int GatewayOffset = 20_000;

    // Below Linux's ephemeral ports for the usual -l, so that no outgoing connection sits on it.
    public const int RegisterOffset = Orleans.Doozer.Clustering.RegisterAddress.Offset;

    /// <summary>Where other silos reach this one.</summary>
    public required IPAddress Address { get; init; }

    /// <summary>The backup to found a cluster from; null for none.</summary>
    public string? Restore { get; init; }

    /// <summary>Whether to make a new cluster of what this node has.</summary>
    public bool Recover { get; init; }

    /// <summary>The node for which that was decided before; null to ask.</summary>
    public string? Yes { get; init; }

    /// <summary>Settings that are not understood, or that probably do not do what was meant.</summary>
    public IReadOnlyList<string> Doubts { get; init; } = [];

    /// <summary>What the members of the cluster prove to each other; null where there is nothing to prove.</summary>
    public ClusterIdentity? ClusterIdentity => Identity is { AsksOthers: true } ? Identity : null;

    /// <summary>Where the others find this node's membership register.</summary>
    public string RegisterAddress => new ServerAddress(Name.Host, RegisterPort).ToString();

    /// <summary>Passes them on to the node.</summary>
    public void Apply(DoozerOptions options)
    {
        options.DataDirectory = DataDirectory;
        options.InMemory = DataDirectory is null;
        options.ClusterName = ClusterName;
        options.Address = Name.ToString();
        options.History = History;
        options.Pulse = Pulse;
        options.Voters = Voters;
        options.VoterTimeout = VoterTimeout;
        options.Zone = Zone;
        options.RefuseOtherGrains = true;
        options.NodeFiles[RegisterKeeper.AddressFile] = RegisterAddress;
    }

    /// <summary>Has the node judge them, before it writes any of them to disk: with a name that it refuses later nobody could start it again.</summary>
    /// <exception cref="SettingsException">It refuses one.</exception>
    public SiloSettings Require()
    {
        var options = new DoozerOptions();
        Apply(options);
        return DoozerOptionsValidator.Describe(options) is { } problem ? throw new SettingsException(problem) : this;
    }

    /// <summary>A node without a cluster is about to found or join one: with a misspelt list of nodes it would found a second, which takes writes and loses them.</summary>
    /// <exception cref="SettingsException">It was told something that is not understood.</exception>
    public void RequireUnderstood()
    {
        // Only a node with warnings needs to open its data this early.
        if (Doubts.Count > 0 && !IdentityRules.MayStartWithWarnings(HasCluster(DataDirectory)))
        {
            throw new SettingsException($"not started, because this node has no cluster yet and could bootstrap or join the wrong one: {string.Join("; ", Doubts)}");
        }
    }

    private static bool HasCluster(string? directory)
    {
        if (directory is null || !JournalFile.Exists(directory))
        {
            return false;
        }

        using var identity = NodeIdentity.Open(new DoozerOptions { DataDirectory = directory });
        return identity.ClusterId is not null;
    }
}

/// <summary>A mistake of the operator, said in one line.</summary>
internal sealed class SettingsException(string message) : Exception(message)
{
    /// <summary>Whether it may be right in a moment: DNS learns the name of a container only after the container has started.</summary>
    public bool MayPass { get; init; }
}
