using System.Globalization;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// One number for all that nodes must be able to read: the commands of the log and what they do, snapshots, and what nodes say to each other. A change of
/// these that the last version would not understand, or would carry out otherwise, takes the next number, and waits until the store has come to it.
/// </summary>
/// <remarks>
/// Each node writes what it reads to <c>/ctl/node/ID/format</c>. The lowest number among the members is the store's: it rises when the last of them runs the
/// new version, and never falls, because the log refuses a member that reads less (<see cref="ControlRules"/>). So all nodes know it from the log alone, and
/// at the same slot.
/// </remarks>
public static class StoreFormat
{
    /// <summary>The format of commands and snapshots in migrated data. It is read but never written.</summary>
    public const int Legacy = 1;

    /// <summary>What every version reads, also those whose nodes wrote no number yet.</summary>
    public const int First = 2;

    /// <summary>From here on batches have a time, commands may have an author, and snapshots keep both.</summary>
    public const int Stamps = 3;

    /// <summary>From here on a leader to whom nothing happens may speak less often (<see cref="Heartbeat.RestMs"/>). It came with the same version.</summary>
    public const int Rests = Stamps;

    /// <summary>From here on a leader may rebalance votes and transfer leadership
    /// (<see cref="Heartbeat.OffersLeadership"/>).</summary>
    public const int Placement = 4;

    /// <summary>What this version reads.</summary>
    public const int Newest = Placement;

    /// <summary>The name of the file below <c>/ctl/node/ID</c>.</summary>
    public const string FileName = NodeFileNames.Format;

    /// <summary>What all members of a store can read, and so the newest that may be written.</summary>
    public static int Of(StoreView view) => ControlFiles.Nodes(view).Where(node => ControlFiles.Address(view, node) is not null)
        .Select(node => Of(view, node)).DefaultIfEmpty(First).Min();

    /// <summary>What a node says that it reads.</summary>
    internal static int Of(StoreView view, NodeId node) => Parse(ControlFiles.Text(view, ControlFiles.NodeFile(node, FileName)));

    /// <summary>Reads such a file.</summary>
    public static int Parse(string? text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var format) ? format : First;

    /// <summary>Refuses a store that may hold what a program cannot read.</summary>
    /// <param name="format">The store's.</param>
    /// <param name="newest">What the program reads.</param>
    /// <exception cref="NewerStoreException">It may.</exception>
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

/// <summary>This version is too old for the store. Nothing is wrong with either.</summary>
public sealed class NewerStoreException(string message) : Exception(message);
