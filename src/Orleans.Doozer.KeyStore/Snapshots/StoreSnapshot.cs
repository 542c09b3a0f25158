using System.ComponentModel;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>A decoded snapshot. It can be passed to <see cref="StateMachine.Restore"/> any number of times.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record StoreSnapshot
{
    internal StoreSnapshot(
        StoreView view,
        long timeMs,
        IEnumerable<KeyValuePair<string, StoredFile>> leased,
        ulong chainHash,
        IEnumerable<RequestEntry> requests,
        Slot forgotten,
        int requestLimit,
        IReadOnlyList<ConfigurationChange> configurations)
    {
        View = view;
        TimeMs = timeMs;
        Leased = leased;
        ChainHash = chainHash;
        Requests = requests;
        Forgotten = forgotten;
        RequestLimit = requestLimit;
        Configurations = configurations;
    }

    /// <summary>The last slot that is in it.</summary>
    public Slot Slot => View.Position;

    /// <summary>The store's revision after that slot.</summary>
    public Revision Revision => View.Revision;

    /// <summary>The voters, as the writer of the snapshot passed them in.</summary>
    public IReadOnlyList<ConfigurationChange> Configurations { get; }

    /// <summary>The hash of the log up to that slot.</summary>
    public ulong ChainHash { get; }

    /// <summary>The store after that slot.</summary>
    public StoreView View { get; }

    /// <summary>The store's time after that slot, in milliseconds since 1970; 0 when no batch had one yet.</summary>
    public long TimeMs { get; }

    /// <summary>Gets the lease files and the files attached to leases.</summary>
    internal IEnumerable<KeyValuePair<string, StoredFile>> Leased { get; }

    internal IEnumerable<RequestEntry> Requests { get; }

    internal Slot Forgotten { get; }

    internal int RequestLimit { get; }
}
