using System.ComponentModel;
using Orleans.Doozer.Streaming;
using Orleans.Streams;

#pragma warning disable IDE0130 // By convention, extension methods are in the namespace of the type they extend.

namespace Orleans.Runtime;

/// <summary>Writes a grain's state and publishes stream events in one commit.</summary>
public static class DoozerStateExtensions
{
    internal const string NoAwait =
        "The callback must be synchronous. Await before the commit, and call commit.Publish instead of OnNextAsync.";

    /// <summary>Changes and writes the state, and publishes events, so that both happen or neither.</summary>
    /// <param name="state">A state in a Doozer grain storage.</param>
    /// <param name="change">Changes the state, and calls <c>commit.Publish</c>. Change the state nowhere else,
    /// because another write could save that change without its events.</param>
    /// <remarks>After a failure, including an exception of the callback, the grain gets its stored state back when the current
    /// call ends. To write the state again in that call, read it first.</remarks>
    /// <exception cref="InvalidOperationException">The storage or a stream's provider is not Doozer's.</exception>
    public static Task WriteStateAsync<T>(this IPersistentState<T> state, Action<StateCommit> change)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(change);
        return DeclaredStateFactory.GetCommitter(state).CommitAsync(change, state.WriteStateAsync);
    }

    /// <summary>Applies a stream event exactly once: commits a change, unless this state has already applied the event.</summary>
    /// <param name="state">A state in the store of the event's provider.</param>
    /// <param name="token">The token that the handler has received. The handler must await this call.</param>
    /// <param name="change">Changes the state, and can publish further events. It does not run for a repeated event.</param>
    /// <returns>True if this call has applied the event, and false if an earlier delivery has.</returns>
    /// <remarks>A failed commit has the same effects as in
    /// <see cref="WriteStateAsync{T}(IPersistentState{T}, Action{StateCommit})"/>.</remarks>
    /// <exception cref="InvalidOperationException">The storage or a provider is not Doozer's, the event's handler is not running,
    /// its batch has left the queue, or a second handler applies the event without a name of its own.</exception>
    public static Task<bool> WriteStateOnceAsync<T>(
        this IPersistentState<T> state, StreamSequenceToken? token, Action<StateCommit> change)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentNullException.ThrowIfNull(change);
        return DeclaredStateFactory.GetCommitter(state).CommitOnceAsync(token, name: null, change, state.WriteStateAsync);
    }

    /// <summary>Applies a stream event exactly once for each name, so that several handlers can change one state.</summary>
    /// <param name="state">A state in the store of the event's provider.</param>
    /// <param name="token">The token that the handler has received. The handler must await this call.</param>
    /// <param name="name">Identifies the handler. Adding or changing a name applies the events that are still queued or failed
    /// again, so the state's first handler keeps the overload without a name.</param>
    /// <param name="change">Changes the state, and can publish further events. It does not run for a repeated event.</param>
    /// <inheritdoc cref="WriteStateOnceAsync{T}(IPersistentState{T}, StreamSequenceToken, Action{StateCommit})"/>
    public static Task<bool> WriteStateOnceAsync<T>(
        this IPersistentState<T> state, StreamSequenceToken? token, string name, Action<StateCommit> change)
    {
        ArgumentNullException.ThrowIfNull(state);
        ArgumentException.ThrowIfNullOrEmpty(name);
        ArgumentNullException.ThrowIfNull(change);
        return DeclaredStateFactory.GetCommitter(state).CommitOnceAsync(token, name, change, state.WriteStateAsync);
    }

    /// <summary>Makes an asynchronous callback a compile-time error.</summary>
    [Obsolete(NoAwait, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    public static Task WriteStateAsync<T>(this IPersistentState<T> state, Func<StateCommit, Task> change) =>
        throw new NotSupportedException(NoAwait);

    /// <summary>Makes an asynchronous callback a compile-time error.</summary>
    [Obsolete(NoAwait, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<bool> WriteStateOnceAsync<T>(
        this IPersistentState<T> state, StreamSequenceToken? token, Func<StateCommit, Task> change) =>
        throw new NotSupportedException(NoAwait);

    /// <summary>Makes an asynchronous callback a compile-time error.</summary>
    [Obsolete(NoAwait, error: true), EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<bool> WriteStateOnceAsync<T>(
        this IPersistentState<T> state, StreamSequenceToken? token, string name, Func<StateCommit, Task> change) =>
        throw new NotSupportedException(NoAwait);
}
