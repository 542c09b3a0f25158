using System.ComponentModel;
using System.Globalization;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// A single version number for everything that nodes must be able to read: log commands and their semantics, snapshots, and
/// peer messages. A change that the previous version would not understand, or would execute differently, gets the next number
/// and stays disabled until the store reaches it.
/// </summary>
/// <remarks>
/// Each node records the newest format that it reads in <c>/ctl/node/ID/format</c>. The store's format is the minimum over all
/// members. It rises when the last member is upgraded, and never falls, because the log rejects a member with an older format
/// (<see cref="ControlRules"/>). All nodes therefore derive it from the log alone, at the same slot.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreFormat
{
    /// <summary>The format of commands and snapshots in migrated data. It is read but never written.</summary>
    public const int Legacy = 1;

    /// <summary>The format that every version reads, including versions that do not record a format.</summary>
    public const int First = 2;

    /// <summary>The first format in which batches have a time, commands may have an author, and snapshots keep both.</summary>
    public const int Stamps = 3;

    /// <summary>
    /// The first format in which an idle leader may send heartbeats less often (<see cref="Heartbeat.RestMs"/>). It was
    /// introduced together with <see cref="Stamps"/>.
    /// </summary>
    public const int IdleHeartbeats = Stamps;

    /// <summary>From here on a leader may rebalance votes and transfer leadership
    /// (<see cref="Heartbeat.OffersLeadership"/>).</summary>
    public const int Placement = 4;

    /// <summary>The first format in which nodes keep the changes of versioned directories, and snapshots contain them.</summary>
    public const int Versions = VersionList.Format;

    /// <summary>The first format in which versions are evicted by directory, and yield their memory to files.</summary>
    public const int FairVersions = 6;

    /// <summary>
    /// The first format in which a leader reports its votes (<see cref="Heartbeat.VotedTo"/>), so that followers can be ahead of
    /// it.
    /// </summary>
    public const int VoteReports = Versions;

    /// <summary>
    /// The first format in which a stopping node hands over its vote (<see cref="Departures"/>), and in which embedded silos
    /// publish the address of their membership register.
    /// </summary>
    public const int Handover = 6;

    /// <summary>The first format in which a command may contain <see cref="WriteKind.Add"/>.</summary>
    public const int AtomicAdd = Handover;

    /// <summary>
    /// The first format in which a file can expire by the store's clock, and in which every node hides a purged history.
    /// </summary>
    public const int ExpiringFiles = Expiry.Format;

    /// <summary>The newest format that this version reads.</summary>
    public const int Newest = ExpiringFiles;

    /// <summary>The name of the file below <c>/ctl/node/ID</c>.</summary>
    public const string FileName = NodeFileNames.Format;

    /// <summary>
    /// Returns the newest format that all members of a store can read, which is the newest that may be written.
    /// </summary>
    public static int Of(StoreView view) => ControlFiles.Nodes(view).Where(node => ControlFiles.Address(view, node) is not null)
        .Select(node => Of(view, node)).DefaultIfEmpty(First).Min();

    /// <summary>Determines whether a change to a file can change the store's format.</summary>
    internal static bool DependsOn(string path) => DoozerPath.IsAtOrBelow(path, ControlPaths.Nodes)
        && path.AsSpan(path.LastIndexOf('/') + 1) is FileName or NodeFileNames.Address;

    /// <summary>Returns the newest format that a node reports it can read.</summary>
    internal static int Of(StoreView view, NodeId node) => Parse(ControlFiles.Text(view, ControlFiles.NodeFile(node, FileName)));

    /// <summary>Parses a node's format file. Missing or invalid text means <see cref="First"/>.</summary>
    public static int Parse(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var format) ? format : First;

    /// <summary>
    /// Rejects a store whose <paramref name="format"/> is above <paramref name="newest"/>, the newest that this version reads.
    /// </summary>
    /// <exception cref="NewerStoreException">The store may contain data that this version cannot read.</exception>
    public static void RequireReadable(int format, int newest = Newest)
    {
        if (format > newest)
        {
            throw new NewerStoreException(
                $"all nodes of this cluster run a newer version of Doozer, and the store may contain data that this version "
                + $"cannot read (format {format}, this version reads {newest}). "
                + "Start the version that the other nodes run; the data directory needs no change.");
        }
    }
}

/// <summary>This version is too old for the store. The data is not damaged.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NewerStoreException(string message) : Exception(message);
