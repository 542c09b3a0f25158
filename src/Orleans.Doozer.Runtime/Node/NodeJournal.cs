using System.ComponentModel;
using System.Text;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>Owns the node's journal, and records whether this node bootstrapped its cluster.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeJournal : INodeRecords, IAsyncDisposable
{
    private const string BootstrapRecord = "founder";
    private readonly NodeIdentity _identity;

    /// <summary>Opens the journal in the node's data directory, or in memory.</summary>
    public NodeJournal(NodeIdentity identity, NodeFault fault, DoozerMetrics metrics, ILoggerFactory loggers)
    {
        _identity = identity;
        metrics.ObserveDisk(() => DiskSpace.FreeBytes(identity.Directory?.Path));
        metrics.HasDamagedCopy = () => identity.Directory is { HasDamagedCopy: true };
        Journal = identity.Directory is { } directory
            ? new SqliteJournal(
                directory,
                loggers.CreateLogger<SqliteJournal>(),
                fault.Report,
                JournalOptions.Default with
                {
                    Synced = metrics.RecordSync,
                    MaxBacklogBytes = Math.Min(
                        MemoryBudget.BacklogOf(ProcessLimits.Memory),
                        DiskBudget.BacklogOf(DiskSpace.Capacity(directory.Path)?.Total ?? long.MaxValue)),
                })
            : new MemoryJournal(loggers.CreateLogger<MemoryJournal>(), fault.Report);
    }

    /// <summary>Gets the open journal.</summary>
    public IJournal Journal { get; }

    string INodeRecords.Node => _identity.Self.Value;

    bool INodeRecords.IsDurable => _identity.Directory is not null;

    /// <summary>Bootstraps a cluster if <see cref="IdentityRules.IsBootstrapNode"/> allows it. The call is idempotent.</summary>
    /// <param name="join">Whether the node may only join.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    /// <returns>
    /// Whether this node bootstrapped its cluster, now or earlier. Only that node may create a store's initial state when it is
    /// configured to join.
    /// </returns>
    /// <exception cref="JournalException">The node is fenced; see <see cref="FenceAsync"/>.</exception>
    public async Task<bool> BootstrapAsync(bool join, CancellationToken cancellationToken)
    {
        FenceMarkers.RequireNone(Journal);
        var record = Journal.GetRecord(BootstrapRecord);
        if (!IdentityRules.IsBootstrapNode(record is not null, _identity.ClusterId is not null, join))
        {
            return false;
        }

        if (record is null)
        {
            RequireNoJoinMarker();
            record = Encoding.UTF8.GetBytes(DataDirectory.NewClusterId());
            await Journal.PutRecordAsync(BootstrapRecord, record, cancellationToken);
        }

        await _identity.AdoptClusterAsync(Encoding.UTF8.GetString(record), cancellationToken);
        return true;
    }

    /// <summary>Records that this node bootstraps a cluster, after the membership table has accepted its row.</summary>
    internal async Task RecordBootstrapAsync(string clusterId, CancellationToken cancellationToken)
    {
        if (_identity.ClusterId is null)
        {
            RequireNoJoinMarker();
            await MarkBootstrapNodeAsync(clusterId, cancellationToken);
        }

        await _identity.AdoptClusterAsync(clusterId, cancellationToken);
    }

    /// <summary>Prevents every later start from this journal. Its data can still be recovered.</summary>
    /// <param name="reason">The error that such a start reports.</param>
    public Task FenceAsync(string reason) => FenceMarkers.WriteAsync(Journal, reason);

    /// <summary>Bootstraps a cluster from a state. The record is written last, so a partial state is never used.</summary>
    public async Task BootstrapFromStateAsync(
        string clusterId, string store, CapturedState state, CancellationToken cancellationToken)
    {
        await SaveFirstStateAsync(store, state, cancellationToken);
        await MarkBootstrapNodeAsync(clusterId, cancellationToken);
    }

    /// <summary>Makes this node the bootstrap node of a cluster, which it adopts at its next start.</summary>
    internal Task MarkBootstrapNodeAsync(string clusterId, CancellationToken cancellationToken) =>
        Journal.PutRecordAsync(BootstrapRecord, Encoding.UTF8.GetBytes(clusterId), cancellationToken);

    /// <summary>Saves a store's initial snapshot, with this node as its only voter.</summary>
    internal Task SaveFirstStateAsync(string store, CapturedState state, CancellationToken cancellationToken)
    {
        ConfigurationChange[] first = [new(state.Slot.Next, new VotingConfiguration([_identity.Self]))];
        var chunks = SnapshotCodec.Encode(state, first, Backup.ChunkBytes);
        return Journal.SaveSnapshotAsync(store, state.Slot, chunks, cancellationToken);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => Journal.DisposeAsync();

    byte[]? INodeRecords.GetRecord(string name) => Journal.GetRecord(name);

    Task INodeRecords.PutRecordAsync(string name, byte[] value, CancellationToken cancellationToken) =>
        Journal.PutRecordAsync(name, value, cancellationToken);

    private void RequireNoJoinMarker()
    {
        if (_identity.Directory is { MustJoin: true } directory)
        {
            throw new JournalException(JoinMarker.Describe(directory.Path));
        }
    }
}
