using System.ComponentModel;
using Orleans.Doozer.Streaming;
using Orleans.Storage;
using Orleans.Streams;

#pragma warning disable IDE0130 // The class is in the namespace of the class that it replaces.

namespace Orleans;

/// <summary>
/// A <see cref="Grain{TGrainState}"/> that can publish stream events in the commit of its state. It stores the same state, so an
/// existing grain can change its base class.
/// </summary>
/// <typeparam name="TState">The type of the state.</typeparam>
public abstract class PublishingGrain<TState> : Grain<TState>
{
    // Orleans stores the state of every Grain<T> under this name.
    private const string StateName = "state";

    private StateCommitter? _committer;

    /// <summary>Initializes a grain that Orleans activates.</summary>
    protected PublishingGrain()
    {
        var arrival = new FailedCommitArrival(this);
        GrainContext.ObservableLifecycle.AddMigrationParticipant(arrival);
        GrainContext.ObservableLifecycle.Subscribe<FailedCommitArrival>(GrainLifecycleStage.SetupState + 1, arrival.ReloadAsync);
    }

    private StateCommitter Committer => _committer ??= new(
        GrainContext,
        GrainStorageHelpers.GetGrainStorage(GetType(), ServiceProvider),
        StateName,
        new(() => State, _ => ReadStateAsync()));

    /// <inheritdoc cref="DoozerStateExtensions.WriteStateAsync{T}(IPersistentState{T}, Action{StateCommit})"/>
    protected Task WriteStateAsync(Action<StateCommit> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return Committer.CommitAsync(change, WriteStateAsync);
    }

    /// <inheritdoc
    ///     cref="DoozerStateExtensions.WriteStateOnceAsync{T}(IPersistentState{T}, StreamSequenceToken, Action{StateCommit})"/>
    protected Task<bool> WriteStateOnceAsync(StreamSequenceToken? token, Action<StateCommit> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return Committer.CommitOnceAsync(token, name: null, change, WriteStateAsync);
    }

    /// <inheritdoc cref=
    /// "DoozerStateExtensions.WriteStateOnceAsync{T}(IPersistentState{T}, StreamSequenceToken, string, Action{StateCommit})"/>
    protected Task<bool> WriteStateOnceAsync(StreamSequenceToken? token, string name, Action<StateCommit> change)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(change);
        return Committer.CommitOnceAsync(token, name, change, WriteStateAsync);
    }

    /// <summary>Makes an asynchronous callback a compile-time error.</summary>
    [Obsolete(DoozerStateExtensions.NoAwait, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    protected Task WriteStateAsync(Func<StateCommit, Task> change) =>
        throw new NotSupportedException(DoozerStateExtensions.NoAwait);

    /// <summary>Makes an asynchronous callback a compile-time error.</summary>
    [Obsolete(DoozerStateExtensions.NoAwait, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    protected Task<bool> WriteStateOnceAsync(StreamSequenceToken? token, Func<StateCommit, Task> change) =>
        throw new NotSupportedException(DoozerStateExtensions.NoAwait);

    /// <summary>Makes an asynchronous callback a compile-time error.</summary>
    [Obsolete(DoozerStateExtensions.NoAwait, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    protected Task<bool> WriteStateOnceAsync(StreamSequenceToken? token, string name, Func<StateCommit, Task> change) =>
        throw new NotSupportedException(DoozerStateExtensions.NoAwait);

    /// <summary>
    /// Reads the state again if a silo of the release has migrated it after a failed commit. Such a silo flags that state, whereas
    /// this version omits it.
    /// </summary>
    private sealed class FailedCommitArrival(PublishingGrain<TState> grain) : IGrainMigrationParticipant
    {
        private const string Key = "doozer.failed-commit";

        private bool _mustReload;

        public void OnDehydrate(IDehydrationContext dehydrationContext)
        {
        }

        public void OnRehydrate(IRehydrationContext rehydrationContext) => rehydrationContext.TryGetValue(Key, out _mustReload);

        public Task ReloadAsync(CancellationToken cancellationToken) => _mustReload ? grain.ReadStateAsync() : Task.CompletedTask;
    }
}
