namespace Orleans.Doozer.Streaming;

/// <summary>
/// Runs in the reader's silo, and takes the number of handled followers from the result of a delivery. Orleans would otherwise
/// cast that number to the type of its handshake.
/// </summary>
internal sealed class FollowerCountFilter : IOutgoingGrainCallFilter
{
    public Task Invoke(IOutgoingGrainCallContext context) =>
        OrleansInternals.FindBatch(context) is { } batch ? DeliverAsync(context, batch) : context.Invoke();

    private static async Task DeliverAsync(IOutgoingGrainCallContext context, DoozerStreamBatch batch)
    {
        await context.Invoke().ConfigureAwait(true);
        if (context.Response?.Result is int count)
        {
            batch.HandledFollowers = count;
            context.Result = null;
        }
    }
}
