using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

#pragma warning disable CA2007 // The handler must run on its grain's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Runs in the subscriber's process, and makes a successful delivery mean that a handler has received each event. Orleans also
/// reports success if the subscription has no handler, takes another type, or loses its handler within the batch. A call that
/// repeats a slow delivery gets the result of that delivery.
/// </summary>
internal sealed class ReceiptFilter(
    IOptionsMonitor<DoozerStreamOptions> options, [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time)
    : IIncomingGrainCallFilter
{
    private const string NoExplicitHandler =
        "the subscription has no handler; call SubscribeAsync or ResumeAsync in each activation, or unsubscribe";

    private const string NoImplicitHandler =
        "the implicit subscription has no handler; subscribe in each activation, if only with a handler that ignores the event, "
        + "or set this provider's StreamPubSubOptions.PubSubType to ExplicitGrainBasedOnly";

    private const string ReplacedHandler = "the handler was replaced or removed before it had received the whole batch";

    // The caller of a faster delivery has rarely timed out. Forgetting those keeps the table small.
    private static readonly TimeSpan SlowTime = TimeSpan.FromSeconds(1);

    // This exceeds the reader's backoff and its next lookup.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<(long Delivery, int FirstIndex), Task<Receipt>> _deliveries = [];

    public Task Invoke(IIncomingGrainCallContext context) =>
        OrleansInternals.FindBatch(context) is { } batch ? ReceiveAsync(context, batch) : context.Invoke();

    private static async Task InvokeAsync(IIncomingGrainCallContext context, DoozerStreamBatch batch)
    {
        try
        {
            await StreamTracing.ProcessAsync(batch, context.TargetId, context.Invoke);
        }
        catch (ClientNotAvailableException exception)
        {
            // The reader would take the subscriber for that client, and remove its subscription.
            throw new InvalidOperationException(
                "The subscriber failed, because it called a client that has left. Catch ClientNotAvailableException there.",
                exception);
        }
    }

    /// <summary>
    /// Records an implicit subscription's handler, and determines whether the activation has removed it since. Only
    /// <c>UnsubscribeAsync</c> does that. A handler that no batch has reached cannot be told from a forgotten one.
    /// </summary>
    private static bool IsDeclined(IGrainContext activation, DoozerStreamBatch batch)
    {
        var handled = activation.GetComponent<HandledStreams>();
        if (batch.HandlerType is null)
        {
            return handled?.Contains(new(batch.Provider!, batch.StreamId)) == true;
        }

        if (handled is null)
        {
            handled = [];
            activation.SetComponent(handled);
        }

        handled.Add(new(batch.Provider!, batch.StreamId));
        return false;
    }

    private async Task ReceiveAsync(IIncomingGrainCallContext context, DoozerStreamBatch batch)
    {
        CurrentBatch.Set(batch);

        // Without an ID, the caller expects no receipt.
        if (batch.Delivery == 0)
        {
            await InvokeAsync(context, batch);
            return;
        }

        var id = (batch.Delivery, batch.FirstIndex);
        if (!_deliveries.TryGetValue(id, out var delivery))
        {
            var startedAt = time.GetTimestamp();
            delivery = HandleAsync(context, batch);
            RememberAsync(id, delivery, startedAt).Ignore();
        }

        var receipt = await delivery;
        if (receipt.Unhandled is { } unhandled)
        {
            throw unhandled;
        }

        context.Result = receipt.Handshake;
    }

    private async Task<Receipt> HandleAsync(IIncomingGrainCallContext context, DoozerStreamBatch batch)
    {
        var reception = Reception.Start(OrleansInternals.SubscriptionOf(context), batch);
        await InvokeAsync(context, batch);
        if (context.Result is { } handshake)
        {
            return new(handshake, null);
        }

        var isDeclined = batch.IsImplicit && IsDeclined(context.TargetContext, batch);
        return new(null, isDeclined ? null : FindUnhandled(batch, reception));
    }

    private async Task RememberAsync((long, int) id, Task<Receipt> delivery, long startedAt)
    {
        _deliveries[id] = delivery;
        try
        {
            if ((await delivery).Handshake is null && time.GetElapsedTime(startedAt) >= SlowTime)
            {
                await Task.Delay(Retention, time).ConfigureAwait(false);
            }
        }
        finally
        {
            _deliveries.TryRemove(id, out _);
        }
    }

    private UnhandledEventsException? FindUnhandled(DoozerStreamBatch batch, Reception reception)
    {
        if (batch.HandlerType is not { } handler)
        {
            return new(batch.IsImplicit ? NoImplicitHandler : NoExplicitHandler, hasHandler: false);
        }

        if (reception.NextIndex < batch.EndIndex)
        {
            return new(ReplacedHandler, hasHandler: false) { NextIndex = reception.NextIndex };
        }

        foreach (var type in batch.SkippedTypes ?? [])
        {
            if (!options.Get(batch.Provider).IgnoredEventTypes.Any(ignored => ignored.IsAssignableFrom(type ?? typeof(object))))
            {
                return new(
                    $"the subscription takes {handler}, but an event is {type?.ToString() ?? "null"}; subscribe to a type that "
                    + "covers it, or add it to IgnoredEventTypes",
                    hasHandler: true);
            }
        }

        return null;
    }

    /// <summary>The streams for whose implicit subscriptions one activation has had a handler.</summary>
    private sealed class HandledStreams() : HashSet<QualifiedStreamId>(StreamIdComparer.Instance);

    private readonly record struct Receipt(object? Handshake, UnhandledEventsException? Unhandled);
}
