using System.Diagnostics;
using Orleans.Runtime.Diagnostics;
using Orleans.Streaming.Diagnostics;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Follows one call with a batch in the subscriber's process. Orleans silently skips the remaining events when a handler is
/// replaced or removed, and only its diagnostic events show which ones a handler has received.
/// </summary>
internal sealed class Reception
{
    private static readonly AsyncLocal<Reception?> Ambient = new();

    private Dictionary<(string Marks, int Index), Delegate>? _changes;

    static Reception() => DiagnosticListener.AllListeners.Subscribe(new Observer());

    private Reception(Guid subscription, DoozerStreamBatch batch)
    {
        Subscription = subscription;
        Stream = new(batch.Provider!, batch.StreamId);
        IsImplicit = batch.IsImplicit;
        SequenceNumber = batch.Revision.Value;
        NextIndex = batch.FirstIndex;
    }

    /// <summary>Gets the call whose handler is running.</summary>
    public static Reception? Current => Ambient.Value;

    public Guid Subscription { get; }

    public QualifiedStreamId Stream { get; }

    public bool IsImplicit { get; }

    public long SequenceNumber { get; }

    /// <summary>Gets the position after the last event that a handler has completed.</summary>
    public int NextIndex { get; private set; }

    /// <summary>Gets whether a handler has begun to deactivate a grain, as with <c>DeactivateOnIdle</c>.</summary>
    public bool HasDeactivated { get; private set; }

    /// <summary>Starts a reception, which is current for the rest of the calling asynchronous method.</summary>
    public static Reception Start(Guid subscription, DoozerStreamBatch batch)
    {
        var reception = new Reception(subscription, batch);
        Ambient.Value = reception;
        return reception;
    }

    /// <summary>Records the callback that applies an event. Returns false if this call has passed another one for it.</summary>
    public bool TryAddChange(string marks, int index, Delegate change)
    {
        _changes ??= [];
        return _changes.TryAdd((marks, index), change) || _changes[(marks, index)].Method == change.Method;
    }

    private sealed class Observer : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
    {
        public void OnNext(DiagnosticListener value)
        {
            // The filter keeps Orleans from creating its other events, and those of other providers.
            if (value.Name == StreamingEvents.ListenerName)
            {
                value.Subscribe(this, static name => name == nameof(StreamingEvents.ItemDelivered) && Current is not null);
            }

            if (value.Name == GrainLifecycleEvents.ListenerName)
            {
                value.Subscribe(this, static name => name == nameof(GrainLifecycleEvents.Deactivating) && Current is not null);
            }
        }

        public void OnNext(KeyValuePair<string, object?> value)
        {
            if (value.Value is StreamingEvents.ItemDelivered { SequenceToken: { } token } item
                && Current is { } reception && reception.Subscription == item.SubscriptionId)
            {
                reception.NextIndex = token.EventIndex + 1;
            }

            if (value.Value is GrainLifecycleEvents.Deactivating)
            {
                Current?.HasDeactivated = true;
            }
        }

        public void OnCompleted()
        {
        }

        public void OnError(Exception error)
        {
        }
    }
}
