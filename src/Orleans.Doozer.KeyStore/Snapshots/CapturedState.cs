using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The state after one slot, as references to immutable data: the tree, the remembered requests and the chain hash.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class CapturedState
{
    internal CapturedState(
        StoreView view, long timeMs, AuthorNames? authors, ulong chainHash, RequestWindow requests, int requestLimit)
    {
        View = view;
        TimeMs = timeMs;
        Authors = authors;
        ChainHash = chainHash;
        Requests = requests;
        RequestLimit = requestLimit;
    }

    /// <summary>The slot.</summary>
    public Slot Slot => View.Position;

    /// <summary>The store's revision after it.</summary>
    public Revision Revision => View.Revision;

    /// <summary>The store after it.</summary>
    public StoreView View { get; }

    /// <summary>The hash of the log up to it.</summary>
    public ulong ChainHash { get; }

    /// <summary>The store's time after it, in milliseconds since 1970; 0 when no batch had one yet.</summary>
    public long TimeMs { get; }

    /// <summary>Gets the author ids, or null in a backup, which stores the author's name with each file.</summary>
    internal AuthorNames? Authors { get; }

    /// <summary>Gets whether the state needs the snapshot fields added in <see cref="StoreFormat.Stamps"/>.</summary>
    internal bool IsStamped
    {
        get => field || TimeMs > 0 || Authors is { List.Count: > 0 };
        init;
    }

    /// <summary>Gets the files to encode. The totals of <see cref="View"/> must be those of these files.</summary>
    internal Glob Selection { get; init; } = Glob.Everything;

    internal RequestWindow Requests { get; }

    internal int RequestLimit { get; }
}
