using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using Orleans.Streams;

#pragma warning disable CA2007 // The callbacks and the writes must run on the grain's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Runs the commits of one state of one activation. Orleans delays and merges writes, so the first write that serializes the
/// state takes all staged commits, whichever call has requested it: that write contains their changes to the state.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphores never create a wait handle, so they hold no resource.")]
internal sealed class StateCommitter : IJointState
{
    // A reentrant grain's further commits wait, so that those of one write fit into a transaction even with four streams each.
    private const int MaxConcurrentCommits = EventsPart.MaxBatches / 4;

    private readonly SemaphoreSlim _commits = new(MaxConcurrentCommits);
    private readonly SemaphoreSlim _events = new(1);
    private readonly IGrainContext _activation;
    private readonly IDoozerGrainStorage _storage;
    private readonly string _name;
    private readonly StateAccess _access;
    private readonly StateGuard _guard;
    private readonly GuardedState _state;
    private readonly CommitTarget _target;
    private List<StagedCommit> _staged = [];
    private EventClaims? _claims;
    private int _generation;

    // The state is known to exist until it is read or cleared again.
    private int _storedGeneration = -1;

    /// <param name="activation">The activation.</param>
    /// <param name="storage">The state's storage.</param>
    /// <param name="name">The state's name.</param>
    /// <param name="access">Reaches the state in memory.</param>
    public StateCommitter(IGrainContext activation, IGrainStorage storage, string name, StateAccess access)
    {
        _activation = activation;
        _name = name;
        _access = access;

        // A decorator could delay or drop a write, and Orleans' ETags do not reveal that.
        _storage = storage as IDoozerGrainStorage ?? throw new InvalidOperationException(
            $"Nothing was written: {Subject} cannot be committed with events, because its storage is a "
            + $"{storage.GetType().Name}. Use a Doozer grain storage, without a decorator.");
        var timeouts = activation.ActivationServices.GetService<StateTimeouts>() ?? throw new InvalidOperationException(
            $"Nothing was written: {Subject} cannot be committed on a silo without streams. Call AddDoozerStreams on this silo.");
        _guard = StateGuard.Find(activation)!;
        _state = _storage.GetState(_guard, name);
        if (_state.Joint is not null)
        {
            throw new InvalidOperationException(
                $"Nothing was written, because {Subject} is declared twice in one storage. Rename one of the two states.");
        }

        _target = new(
            _storage.Doozer, _storage.PathOf(activation.GrainId, name), activation.GrainId, timeouts, RequireSameStoreAsync);
        _state.Joint = this;
    }

    private string Subject => $"the {GrainText.Describe(_name, _activation.GrainId)}";

    public Task CommitAsync(Action<StateCommit> change, Func<Task> write) => CommitAsync(change, mark: null, absent: null, write);

    public async Task<bool> CommitOnceAsync(
        StreamSequenceToken? token, string? name, Action<StateCommit> change, Func<Task> write)
    {
        var (provider, item) = CurrentBatch.Locate(token);
        var store = _activation.ActivationServices.GetRequiredKeyedService<StreamStore>(provider);
        await RequireSameStoreAsync(store);

        // Two deliveries of one event can interleave in a reentrant grain. The second must see the mark of the first.
        await _events.WaitAsync();
        try
        {
            var path = AppliedMarks.PathOf(store.Files, item.Batch, _target.Path, name);
            if (!Reception.Current!.TryAddChange(path, item.Index, change) || await HasRivalAsync(name, item.Index))
            {
                throw new InvalidOperationException(
                    $"The event was not applied by this call, because another handler applies it to {Subject} under the same "
                    + "name, and only one change could take effect. Pass a name of its own to this WriteStateOnceAsync, or "
                    + "unsubscribe if the grain has subscribed twice.");
            }

            var marks = ReadMarksAsync(store, item, path);
            var absence = FindAbsenceAsync();
            await Task.WhenAll(marks, absence);
            if (await marks is not { } mark)
            {
                return false;
            }

            await CommitAsync(change, mark, await absence, write);
            return true;
        }
        finally
        {
            _events.Release();
        }
    }

    public IJointWrite? BeginWrite()
    {
        ThrowIfFailed();
        if (_staged.Count == 0)
        {
            return null;
        }

        var commits = _staged;
        _staged = [];
        if (commits[0].Generation != Volatile.Read(ref _generation))
        {
            var failure = new InconsistentStateException(
                $"Nothing was written, because a concurrent read or clear of {Subject} has discarded the change. Await those "
                + "calls before a commit.");
            OnWriteFailed(commits, failure);
            throw failure;
        }

        return new JointWrite(_target, commits, OnWriteFailed);
    }

    public void OnReplaced()
    {
        _target.Known.Pointers = null;
        Interlocked.Increment(ref _generation);
    }

    /// <summary>Rejects all further writes at once, because the next one can start before a caller sees the failure.</summary>
    private void OnWriteFailed(List<StagedCommit> commits, Exception failure)
    {
        commits.ForEach(commit => commit.Failure = failure);
        Fail(failure);
    }

    private async ValueTask RequireSameStoreAsync(StreamStore store)
    {
        if (!await _storage.SharesStoreAsync(store.Client).ConfigureAwait(false))
        {
            throw new InvalidOperationException(
                $"Nothing was written, because the stream provider '{store.Provider}' uses another store or cluster than "
                + $"{Subject}. Give the provider and the storage the same cluster and Store.");
        }
    }

    private static async Task<MarkChange?> ReadMarksAsync(StreamStore store, QueuedEvent item, string path)
    {
        var queued = store.Client.StatAsync(item.Batch);
        var marks = store.Client.GetAsync(path);
        await Task.WhenAll(queued, marks).ConfigureAwait(false);
        return AppliedMarks.Decide(item, (await queued).Revision, path, await marks, store.Keys.Codec);
    }

    /// <summary>Determines whether another subscription of this activation applies the event, and has not ended.</summary>
    private async ValueTask<bool> HasRivalAsync(string? name, int index)
    {
        // Orleans gives a grain only one subscription of a stream to which its class subscribes.
        var reception = Reception.Current!;
        if (reception.IsImplicit)
        {
            return false;
        }

        _claims ??= new();
        while (_claims.FindRival(reception.Subscription, name, reception.SequenceNumber, index) is { } rival)
        {
            var services = _activation.ActivationServices;
            var subscriptions = await services.GetRequiredService<OrleansInternals>()
                .GetConsumersAsync(services.GetRequiredService<IGrainFactory>(), reception.Stream);
            if (Array.Exists(subscriptions, each => each.SubscriptionId.Guid == rival))
            {
                return true;
            }

            _claims.Release(rival);
        }

        return false;
    }

    private async Task<AbsentState?> FindAbsenceAsync()
    {
        var generation = Volatile.Read(ref _generation);
        if (_storedGeneration == generation)
        {
            return null;
        }

        var absent = await AbsentState.FindAsync(_target);
        if (absent is null)
        {
            _storedGeneration = generation;
        }

        return absent;
    }

    /// <summary>Returns a function that determines whether the state has been assigned or changed since this call.</summary>
    private Func<bool> WatchForChanges()
    {
        var state = _access.Get();
        var hash = _storage.Hash(state);
        return () =>
        {
            var current = _access.Get();
            var isAssigned = state is not ValueType && !ReferenceEquals(state, current);
            return isAssigned || _storage.Hash(current) is not { } changed || changed != hash;
        };
    }

    /// <summary>Commits the events and the mark alone. Returns false if the state, or its marks, have been written since.</summary>
    private async Task<bool> TryCommitWithoutStateAsync(StagedCommit commit, AbsentState absent)
    {
        List<WritePart> parts = [absent];
        new JointWrite(_target, [commit], OnWriteFailed).AddParts(parts);
        return (await WriteLoop.CommitAsync(_target.Doozer, parts, CancellationToken.None)).Succeeded;
    }

    private async Task CommitAsync(Action<StateCommit> change, MarkChange? mark, AbsentState? absent, Func<Task> write)
    {
        await _commits.WaitAsync();
        StagedCommit? commit = null;
        try
        {
            ThrowIfFailed();

            // No other turn runs between the change and the staging of its events.
            var generation = Volatile.Read(ref _generation);
            var hasChanged = absent is null ? null : WatchForChanges();
            commit = StateCommit.Collect(_activation.ActivationServices, change, mark, generation);
            var createsNoState = hasChanged?.Invoke() == false && Array.TrueForAll(commit.Batches, static each => each.Name is null);
            if (createsNoState && await TryCommitWithoutStateAsync(commit, absent!))
            {
                return;
            }

            _staged.Add(commit);
            await write();
            if (!commit.IsWritten)
            {
                throw new InvalidOperationException(
                    $"The events were not published, because WriteStateAsync did not write {Subject} to its storage. An "
                    + "override must await the base method.");
            }
        }
        catch (Exception) when (commit is { IsWritten: true })
        {
            // An earlier write in Orleans' queue has committed this change, so only a redundant one has failed.
        }
        catch (InconsistentStateException refusal) when (commit is { Failure: { } failure } && failure != refusal)
        {
            // An earlier write has carried this change, and its outcome may be unknown. The refusal would deny that.
            ExceptionDispatchInfo.Throw(
                failure as OrleansException ?? new($"The commit of {Subject} has failed: {failure.Message}", failure));
        }
        catch (Exception failure) when (commit?.Failure is null)
        {
            _staged.RemoveAll(each => ReferenceEquals(each, commit));
            Fail(failure);
            throw;
        }
        finally
        {
            _commits.Release();
        }
    }

    private void ThrowIfFailed()
    {
        if (_state.Refusal is { BlocksWrites: true })
        {
            throw new InconsistentStateException(
                $"Nothing was written, because {Subject} may contain the changes of a failed commit, whose events were dropped. "
                + "Call ReadStateAsync before you change it again, or repeat the grain call.");
        }
    }

    // The state in memory may have changes without their events, so it must not be written, or outlive the call.
    private void Fail(Exception failure)
    {
        _guard.Refuse(_state, _access, blocksWrites: true);
        if (failure is DoozerOutcomeUnknownException)
        {
            _guard.Abandon("its outcome is unknown");
        }
        else if (failure is InconsistentStateException and not DuplicateKeyException)
        {
            _guard.Abandon("another call or activation may have changed the state");
        }
    }
}
