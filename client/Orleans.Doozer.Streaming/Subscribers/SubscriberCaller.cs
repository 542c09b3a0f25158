using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;
using Orleans.Streams.Filtering;

#pragma warning disable CA2007 // A reader's calls must continue on its agent's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>Calls subscribers, and translates the result of each call into an <see cref="Answer"/>.</summary>
internal sealed class SubscriberCaller(IServiceProvider services, string provider)
{
    private readonly OrleansInternals _orleans = services.GetRequiredService<OrleansInternals>();
    private readonly IGrainFactory _grains = services.GetRequiredService<IGrainFactory>();
    private readonly GrainInterfaceType _consumer =
        services.GetRequiredService<OrleansInternals>().GetConsumerInterface(services);

    private readonly Withdrawals _withdrawals = services.GetRequiredKeyedService<Withdrawals>(provider);
    private readonly IStreamFilter? _filter = services.GetKeyedService<IStreamFilter>(provider);
    private readonly bool _hasCallFilter = CallFilters.HasForeign<IOutgoingGrainCallFilter>(services);

    /// <summary>
    /// Determines whether a call may have followers. Filters and spans each concern one batch, and a client cannot be asked how
    /// far a call has come.
    /// </summary>
    public bool TakesFollowers(GrainId subscriber) =>
        _filter is null && !_hasCallFilter && !StreamTracing.IsEnabled && !subscriber.IsClient();

    /// <exception cref="Exception">
    /// The store has not answered, or the subscription of a client that has left could not be removed.
    /// </exception>
    public async Task<Answer> DeliverAsync(Subscription subscription, DoozerStreamBatch batch, ReaderLog log)
    {
        if (_withdrawals.MayHaveDeleted(batch.Path!) && !await ExistsAsync(batch))
        {
            return Answer.Handled;
        }

        var answer = await CallAsync(subscription, batch, log);
        return answer.Kind == AnswerKind.Failed ? answer with { Context = TryReadContext(batch) } : answer;
    }

    /// <summary>Calls the subscriber's <c>OnErrorAsync</c> with the batch's context, as Orleans does.</summary>
    public async Task NotifyAsync(FailedAttempt attempt)
    {
        RequestContextExtensions.Import(attempt.Answer.Context);
        var error = new StreamEventDeliveryFailureException(
            $"Events of the stream {provider}/{attempt.Stream} were not delivered in this attempt: {attempt.Answer.Reason}");
        await _orleans.SendErrorAsync(ReferenceTo(attempt.Subscription), attempt.Subscription, error);
    }

    private static Dictionary<string, object>? TryReadContext(DoozerStreamBatch batch)
    {
        try
        {
            return batch.ReadContext();
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // The call has failed for the same reason, which its answer reports.
            return null;
        }
    }

    private async Task<bool> ExistsAsync(DoozerStreamBatch batch)
    {
        using var scope = UnsampledScope.Start();
        return (await services.GetRequiredKeyedService<StreamStore>(provider).Client.StatAsync(batch.Path!)).Exists;
    }

    private async Task<Answer> CallAsync(Subscription subscription, DoozerStreamBatch batch, ReaderLog log)
    {
        var stream = new QualifiedStreamId(provider, batch.StreamId);
        var delivery = _withdrawals.Begin(batch.Path!, subscription.Id);
        try
        {
            delivery.Token.ThrowIfCancellationRequested();
            if (PassesFilter(subscription, batch, log))
            {
                batch.ImportRequestContext();
                await StreamTracing.DeliverAsync(
                    batch, subscription.Subscriber, () => SendAsync(subscription, stream, batch, delivery.Token));
            }

            return Answer.Handled with { Followers = batch.HandledFollowers };
        }
        catch (Exception) when (delivery.IsCancellationRequested)
        {
            // Once the erasure has removed the batch or the subscription, the next attempt makes no call.
            return Answer.Postponed;
        }
        catch (UnhandledEventsException receipt)
        {
            return new(receipt.HasHandler ? AnswerKind.Rejected : AnswerKind.NoHandler, receipt.Message);
        }
        catch (EventRejectedException rejection)
        {
            return new(AnswerKind.Rejected, rejection.Message, rejection);
        }
        catch (ClientNotAvailableException) when (subscription.Subscriber.IsClient())
        {
            // The next lookup lacks the subscription, which releases its batches.
            await _orleans.GetPubSub(services, StreamPubSubType.ExplicitGrainBasedOnly)
                .UnregisterConsumer(GuidId.GetGuidId(subscription.Id), stream);
            return Answer.Postponed;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            return Answer.Of(exception);
        }
        finally
        {
            _withdrawals.End(delivery);
        }
    }

    /// <summary>Sends a batch, and then the events that Orleans has skipped after a handler's <c>ResumeAsync</c>.</summary>
    private async Task SendAsync(
        Subscription subscription, QualifiedStreamId stream, DoozerStreamBatch batch, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await _orleans.DeliverAsync(ReferenceTo(subscription), subscription, stream, batch, cancellationToken);
                return;
            }
            catch (UnhandledEventsException receipt) when (receipt.NextIndex > batch.FirstIndex)
            {
                batch = batch.CopyFrom(receipt.NextIndex);
            }
        }
    }

    private IAddressable ReferenceTo(Subscription subscription) => _grains.GetGrain(subscription.Subscriber, _consumer);

    // As in Orleans, a subscriber gets the whole batch if one event passes, or if the filter fails.
    private bool PassesFilter(Subscription subscription, DoozerStreamBatch batch, ReaderLog log)
    {
        if (_filter is null)
        {
            return true;
        }

        try
        {
            return batch.ReadEvents().Exists(
                item => item is null || _filter.ShouldDeliver(batch.StreamId, item, subscription.FilterData));
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            log.FilterFailed(batch.StreamId, exception);
            return true;
        }
    }
}
