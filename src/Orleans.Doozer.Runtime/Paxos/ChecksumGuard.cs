using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>Applies the <see cref="MismatchPolicy"/> to the snapshots and backups of one store, on any thread.</summary>
internal sealed partial class ChecksumGuard(ReplicaHost host, ILogger logger)
{
    private readonly Lock _gate = new();
    private readonly MismatchPolicy _policy = new();
    private volatile TaskCompletionSource _reload = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes when the replica must next be reloaded.</summary>
    public Task NextReload => _reload.Task;

    /// <summary>Gets the number of mismatches since the silo started.</summary>
    public int Mismatches { get; private set; }

    /// <summary>Gets whether the node has saved a state that contradicted its checksum.</summary>
    public bool HasAdopted { get; private set; }

    /// <summary>Judges the difference between the recomputed checksum of a view and the maintained one.</summary>
    /// <exception cref="DoozerUnavailableException">The view must not be saved.</exception>
    public void Verify(StoreView view, ulong drift)
    {
        if (drift == 0)
        {
            return;
        }

        lock (_gate)
        {
            // A slow backup can outlive a reload. Its result says nothing about the new state.
            if (host.Machine is { } machine && machine.Owns(view) && TryAdopt(machine, view.Position, drift))
            {
                return;
            }
        }

        throw new DoozerUnavailableException(
            $"node {host.Self} cannot save store '{host.Store}', because its memory does not match the checksum; "
            + "try again after it has reloaded the store, which it cannot do while its disk is full");
    }

    /// <summary>Verifies a reloaded state before it runs. Only after a mismatch is that worth the delay.</summary>
    /// <param name="fresh">The state, or null if the replica must first get one from its peers.</param>
    public void OnLoaded(StateMachine? fresh)
    {
        var drifts = Mismatches > 0 && fresh is not null ? MismatchPolicy.FindDrifts(fresh) : [];
        lock (_gate)
        {
            _policy.OnLoaded(drifts);
        }
    }

    private bool TryAdopt(StateMachine machine, Slot slot, ulong drift)
    {
        var before = _policy.Stage;
        _policy.OnMismatch(drift, host.Holder.HasIntactJournal);
        if (_policy.Stage == MismatchStage.Adopted)
        {
            HasAdopted = true;
            if (machine.Checksums.Adopt(drift))
            {
                Mismatches++;
                LogAdopted(logger, host.Store, slot);
            }

            return true;
        }

        if (before != MismatchStage.ReloadDue)
        {
            Mismatches++;
            LogReloading(logger, host.Store, slot);
        }

        // The request is repeated, because a full disk may have prevented the reload.
        Interlocked.Exchange(ref _reload, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
        return false;
    }

    [LoggerMessage(180, LogLevel.Error, "Store {Store}: the state in memory after slot {Slot} does not match its checksum, and "
        + "was not saved. Reloading it from the journal. Check this machine's memory.")]
    private static partial void LogReloading(ILogger logger, string store, Slot slot);

    [LoggerMessage(181, LogLevel.Error, "Store {Store}: the state in memory after slot {Slot} does not match its checksum, and "
        + "the journal cannot correct it. Continuing with that state. "
        + "Replace this node if 'doozer status' reports that it differs.")]
    private static partial void LogAdopted(ILogger logger, string store, Slot slot);
}
