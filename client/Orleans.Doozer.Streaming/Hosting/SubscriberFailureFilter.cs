using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Makes a subscriber's own <see cref="ClientNotAvailableException"/> an ordinary failure. A subscriber throws it after calling
/// an observer that has left. Orleans would take the subscriber for that client, and drop or block its events without a retry.
/// </summary>
internal sealed class SubscriberFailureFilter : IIncomingGrainCallFilter, IOutgoingGrainCallFilter
{
    public Task Invoke(IIncomingGrainCallContext context)
    {
        if (DeliversBatch(context))
        {
            return DeliverAsync(context);
        }

        return context.Invoke();
    }

    // No incoming filter runs if a grain fails in its activation, so only the caller sees that exception.
    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (IsStreamCall(context) && !context.TargetId.IsClient())
        {
            return DeliverAsync(context);
        }

        return context.Invoke();
    }

    // The interface of a delivery is not public.
    private static bool IsStreamCall(IGrainCallContext context) =>
        context.InterfaceMethod?.DeclaringType?.Assembly == typeof(IBatchContainer).Assembly;

    // Testing the interface first keeps other calls from boxing their arguments.
    private static bool DeliversBatch(IIncomingGrainCallContext context) => IsStreamCall(context) && HasBatch(context);

    private static bool HasBatch(IIncomingGrainCallContext context) =>
        Enumerable.Range(0, context.Request.GetArgumentCount()).Select(context.Request.GetArgument)
            .OfType<DoozerStreamBatch>().Any();

    private static async Task DeliverAsync(IGrainCallContext context)
    {
        try
        {
            await context.Invoke().ConfigureAwait(true);
        }
        catch (ClientNotAvailableException exception)
        {
            throw new InvalidOperationException(
                "The subscriber failed, because it called a client that has left. Catch ClientNotAvailableException there.",
                exception);
        }
    }
}
