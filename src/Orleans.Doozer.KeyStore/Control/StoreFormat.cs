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
/// Each node records the newest format that it reads in <c>/ctl/node/ID/format</c>. The <i>recorded format</i> (<see
/// cref="Of(StoreView)"/>) is the minimum over all members. It rises when the last member is upgraded, and never falls, because
/// the log rejects a member with an older format (<see cref="ControlRules"/>). All nodes therefore derive it from the log alone,
/// at the same slot, and every rule that applies the log must follow it. Only admission uses <see cref="Writable"/>.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StoreFormat
{
    /// <summary>The format of commands and snapshots in migrated data. It is read but never written.</summary>
    public const int Legacy = 1;

    /// <summary>The format of a member that has recorded none.</summary>
    public const int First = 2;

    /// <summary>The first format in which batches have a time, commands may have an author, and snapshots keep both.</summary>
    public const int Stamps = 3;

    /// <summary>The first format in which nodes keep the changes of versioned directories, and snapshots contain them.</summary>
    public const int Versions = VersionList.Format;

    /// <summary>The first format in which versions are evicted by directory, and yield their memory to files.</summary>
    public const int FairVersions = 6;

    /// <summary>The first format in which a node that is not marked as in-memory is known to have a disk.</summary>
    public const int KnownStorage = 6;

    /// <summary>The first format in which a command may contain <see cref="WriteKind.Add"/>.</summary>
    public const int AtomicAdd = 6;

    /// <summary>
    /// The format that nodes use even if a lower one is recorded. Nodes that cannot read it must not run beside this version.
    /// </summary>
    public const int LowestWritten = 6;

    /// <summary>
    /// The first format in which a file can expire by the store's clock, and in which every node hides a purged history.
    /// </summary>
    public const int ExpiringFiles = Expiry.Format;

    /// <summary>The first format in which a purge removes the name of a deleted child from the versions.</summary>
    public const int PurgedNames = 8;

    /// <summary>The first format in which a <see cref="WriteKind.Add"/> without a lease keeps the file's lease.</summary>
    public const int AddKeepsLease = 8;

    /// <summary>The newest format that this version reads.</summary>
    public const int Newest = 8;

    /// <summary>The name of the file below <c>/ctl/node/ID</c>.</summary>
    public const string FileName = NodeFileNames.Format;

    /// <summary>Returns the recorded format: the newest that all members, including dead ones, have recorded.</summary>
    public static int Of(StoreView view) => ControlFiles.Nodes(view).Where(node => ControlFiles.Address(view, node) is not null)
        .Select(node => Of(view, node)).DefaultIfEmpty(First).Min();

    /// <summary>
    /// Returns the newest format that a leader admits. After a full stop, a dead member can keep the recorded format low
    /// indefinitely, so the leader does not wait for it to reach <see cref="LowestWritten"/>.
    /// </summary>
    internal static int Writable(int recorded) => Math.Max(LowestWritten, recorded);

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
