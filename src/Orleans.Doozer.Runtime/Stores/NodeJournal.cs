using System.Text;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Stores;

/// <summary>The node's journal, opened on its identity, and the founding of a cluster, which is its first record.</summary>
public sealed class NodeJournal : INodeRecords, IAsyncDisposable
{
    private const string FounderRecord = "founder";
    private readonly NodeIdentity _identity;

    /// <summary>Opens the journal in the node's data directory, or in memory.</summary>
    public NodeJournal(NodeIdentity identity, NodeFault fault, DoozerMetrics metrics, ILoggerFactory loggers)
    {
        _identity = identity;
        metrics.ShowDisk(() => DiskSpace.FreeBytes(identity.Directory?.Path));
        Journal = identity.Directory is { } directory
            ? new SqliteJournal(directory, loggers.CreateLogger<SqliteJournal>(), fault.Report, JournalOptions.Default with { Synced = metrics.Synced })
            : new MemoryJournal(loggers.CreateLogger<MemoryJournal>(), fault.Report);
    }

    /// <summary>The journal.</summary>
    public IJournal Journal { get; }

    string INodeRecords.Node => _identity.Self.Value;

    bool INodeRecords.AreKept => _identity.Directory is not null;

    /// <summary>
    /// Founds a cluster if this node may and belongs to none. May be called more than once.
    /// </summary>
    /// <param name="join">Whether the node may only join.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Whether this node is the founder: only then may it make a first state where it has none. A node that crashed while it
    /// was joining must never do so, even when it is started again without anybody to attach to.</returns>
    /// <exception cref="JournalException">The node takes no part any more: see <see cref="BarAsync"/>.</exception>
    public async Task<bool> FoundClusterAsync(bool join, CancellationToken cancellationToken)
    {
        FenceMarkers.RequireNone(Journal);
        var founder = Journal.GetRecord(FounderRecord);
        if (founder is null && !join && _identity.ClusterId is null)
        {
            founder = Encoding.UTF8.GetBytes(DataDirectory.NewClusterId());
            await Journal.PutRecordAsync(FounderRecord, founder, cancellationToken);
        }

        if (founder is null)
        {
            return false;
        }

        await _identity.AdoptClusterAsync(Encoding.UTF8.GetString(founder), cancellationToken);
        return true;
    }

    /// <summary>Notes that this node founds a cluster; the cluster has agreed to that already.</summary>
    internal async Task FoundClusterAsync(string clusterId, CancellationToken cancellationToken)
    {
        if (_identity.ClusterId is null)
        {
            await Journal.PutRecordAsync(FounderRecord, Encoding.UTF8.GetBytes(clusterId), cancellationToken);
        }

        await _identity.AdoptClusterAsync(clusterId, cancellationToken);
    }

    /// <summary>No node is started from this journal again, also when nobody is left who could say why. Its data can still be recovered.</summary>
    /// <param name="reason">What whoever starts it is told.</param>
    public Task BarAsync(string reason) => FenceMarkers.WriteAsync(Journal, reason);

    /// <summary>Founds a cluster that begins with a state that is not empty. The founder's record is the last: without it nobody goes on with a part.</summary>
    public async Task FoundClusterAsync(string clusterId, string store, CapturedState state, CancellationToken cancellationToken)
    {
        await SaveFirstStateAsync(store, state, cancellationToken);
        await Journal.PutRecordAsync(FounderRecord, Encoding.UTF8.GetBytes(clusterId), cancellationToken);
    }

    /// <summary>Writes what a store begins with; this node is its only voter.</summary>
    internal Task SaveFirstStateAsync(string store, CapturedState state, CancellationToken cancellationToken)
    {
        ConfigurationChange[] first = [new(state.Slot.Next, new VotingConfiguration([_identity.Self]))];
        return Journal.SaveSnapshotAsync(store, state.Slot, SnapshotCodec.Encode(state, first, Backup.ChunkBytes), cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Journal.DisposeAsync();

    byte[]? INodeRecords.GetRecord(string name) => Journal.GetRecord(name);

    Task INodeRecords.PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken) => Journal.PutRecordAsync(name, value, cancellationToken);
}
