using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Storage;

#pragma warning disable CA2007 // The handler must run on its grain's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Runs in the subscriber's process, and makes a successful delivery mean that a handler has received each event. Orleans also
/// reports success if the subscription has no handler, takes another type, or loses its handler within the batch. A call that
/// repeats a slow delivery gets the result of that delivery. A call that has also handled followers returns their number.
/// </summary>
internal sealed class ReceiptFilter(
    IServiceProvider services, IOptionsMonitor<DoozerStreamOptions> options,
    [FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time)
    : IIncomingGrainCallFilter
{
    private const string NoExplicitHandler =
        "the subscription has no handler; call SubscribeAsync or ResumeAsync in each activation, or unsubscribe";

    private const string NoImplicitHandler =
        "the implicit subscription has no handler; subscribe in each activation, if only with a handler that ignores the event, "
        + "or set this provider's StreamPubSubOptions.PubSubType to ExplicitGrainBasedOnly";

    private const string ReplacedHandler = "the handler was replaced or removed before it had received the whole batch";

    // The subscriber's other calls wait meanwhile.
    private static readonly TimeSpan FollowerTime = TimeSpan.FromMilliseconds(2);

    private readonly DeliveryTable _deliveries = services.GetRequiredService<DeliveryTable>();
    private readonly Lazy<bool> _hasForeignFilter = new(() => CallFilters.HasForeign<IIncomingGrainCallFilter>(services));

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
        var run = _deliveries.Find(batch) ?? await RunAsync(context, batch);
        var receipt = await run.Receipt;
        if (receipt.Unhandled is { } unhandled)
        {
            throw unhandled;
        }

        context.Result = run.HandledFollowers > 0 ? run.HandledFollowers : receipt.Handshake;
    }

    private async Task<HandlerRun> RunAsync(IIncomingGrainCallContext context, DoozerStreamBatch batch)
    {
        var startedAt = time.GetTimestamp();
        var run = new HandlerRun(HandleAsync(context, batch), startedAt);
        _deliveries.Add(batch, run);
        try
        {
            if (run.IsHandled && batch.Followers is { } followers && !HasFilterInTheWay(context))
            {
                await HandleFollowersAsync(context, followers, run);
            }

            await run.Receipt;
            return run;
        }
        finally
        {
            _deliveries.Complete(batch, run);
        }
    }

    private bool HasFilterInTheWay(IIncomingGrainCallContext context) =>
        _hasForeignFilter.Value || context.TargetContext.GrainInstance is IIncomingGrainCallFilter;

    /// <summary>Continues a call while the handlers neither wait nor fail. Another call would cost more than they do.</summary>
    private async Task HandleFollowersAsync(IIncomingGrainCallContext context, DoozerStreamBatch[] followers, HandlerRun first)
    {
        var guard = StateGuard.Find(context.TargetContext);
        var run = first;
        foreach (var follower in followers)
        {
            if ((await run.Receipt).IsLast || time.GetElapsedTime(first.StartedAt) >= FollowerTime)
            {
                return;
            }

            // A refused change is undone when the call ends, and the next handler must not see it.
            if (guard is { HasRefusal: true })
            {
                return;
            }

            OrleansInternals.ReplaceBatch(context, follower);
            run = new(HandleAsync(context, follower), first.StartedAt);
            var hasWaited = !run.Receipt.IsCompleted;
            _deliveries.Add(follower, run);
            await ((Task)run.Receipt)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
            _deliveries.Complete(follower, run);
            if (!run.IsHandled)
            {
                Defer(context.TargetContext, follower, run);
                return;
            }

            first.HandledFollowers++;
            if (hasWaited)
            {
                return;
            }
        }
    }

    /// <summary>Leaves a follower's failure to a call of its own, so that the reader attributes it to the right batch.</summary>
    private void Defer(IGrainContext activation, DoozerStreamBatch follower, HandlerRun run)
    {
        // Orleans does this for an exception that leaves a call. The batch's own call then reaches a new activation.
        if (run.Receipt.Exception?.InnerException is InconsistentStateException conflict and not DuplicateKeyException
            && ConflictOriginFilter.IsOwn(conflict))
        {
            activation.DeactivateAfterFailure(conflict.Message);
            return;
        }

        _deliveries.KeepUnreported(follower, run);
    }

    private async Task<Receipt> HandleAsync(IIncomingGrainCallContext context, DoozerStreamBatch batch)
    {
        if (await DiscardedBatches.ContainsAsync(context.TargetContext, batch))
        {
            return new(null, null);
        }

        CurrentBatch.Set(batch);
        var reception = Reception.Start(OrleansInternals.SubscriptionOf(context), batch);
        await InvokeAsync(context, batch);
        if (context.Result is { } handshake)
        {
            return new(handshake, null);
        }

        var isDeclined = batch.IsImplicit && IsDeclined(context.TargetContext, batch);
        return new(null, isDeclined ? null : FindUnhandled(batch, reception), reception.HasDeactivated);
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
}
