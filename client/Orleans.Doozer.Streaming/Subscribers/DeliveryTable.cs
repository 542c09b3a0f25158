using System.Collections.Concurrent;

namespace Orleans.Doozer.Streaming;

/// <summary>What the handlers have made of a batch, unless they have thrown.</summary>
/// <param name="Handshake">The start position that Orleans has returned instead of delivering the batch.</param>
/// <param name="Unhandled">Why events were not handled.</param>
/// <param name="IsLast">Whether the subscriber has begun to deactivate.</param>
internal readonly record struct Receipt(object? Handshake, UnhandledEventsException? Unhandled, bool IsLast = false)
{
    public bool IsHandled => Handshake is null && Unhandled is null;
}

/// <summary>One run of a subscriber's handlers for a batch.</summary>
internal sealed class HandlerRun(Task<Receipt> receipt)
{
    public Task<Receipt> Receipt => receipt;

    /// <summary>Gets or sets how many of the batch's followers the same call has handled so far.</summary>
    public int HandledFollowers { get; set; }

    public bool IsHandled => receipt is { IsCompletedSuccessfully: true, Result.IsHandled: true };
}

/// <summary>Keeps the deliveries for which a reader may still call, so that their handlers do not run again.</summary>
internal sealed class DeliveryTable(TimeProvider time)
{
    // The caller of a faster delivery has rarely timed out. Forgetting those keeps the table small.
    private static readonly TimeSpan SlowTime = TimeSpan.FromSeconds(1);

    // This exceeds the reader's backoff and its next lookup.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<(long Delivery, int FirstIndex), HandlerRun> _slow = [];
    private readonly ConcurrentDictionary<(long Delivery, int FirstIndex), HandlerRun> _unreported = [];

    /// <summary>Returns the delivery whose result answers a call, or null if the handlers must run.</summary>
    public HandlerRun? Find(DoozerStreamBatch batch)
    {
        if (_unreported.TryRemove(KeyOf(batch), out var delivery) || _slow.TryGetValue(KeyOf(batch), out delivery))
        {
            return delivery;
        }

        return null;
    }

    /// <summary>Keeps a delivery while its call runs, and afterward if that call was slow and has not thrown.</summary>
    public void KeepIfSlow(DoozerStreamBatch batch, HandlerRun delivery, Task call, long startedAt)
    {
        if (!call.IsCompleted || time.GetElapsedTime(startedAt) >= SlowTime)
        {
            KeepIfSlowAsync(KeyOf(batch), delivery, call, startedAt).Ignore();
        }
    }

    /// <summary>Keeps the failure of a follower for its own call, which reports it once.</summary>
    public void KeepUnreported(DoozerStreamBatch batch, HandlerRun delivery)
    {
        _unreported[KeyOf(batch)] = delivery;
        ExpireAsync(KeyOf(batch), delivery).Ignore();
    }

    private static (long, int) KeyOf(DoozerStreamBatch batch) => (batch.Delivery, batch.FirstIndex);

    private async Task KeepIfSlowAsync((long, int) key, HandlerRun delivery, Task call, long startedAt)
    {
        _slow[key] = delivery;
        try
        {
            // On the grain's scheduler, a failure is forgotten before its next call can begin.
            await call.ConfigureAwait(true);
            var receipt = await delivery.Receipt.ConfigureAwait(true);
            if (receipt.Handshake is null && time.GetElapsedTime(startedAt) >= SlowTime)
            {
                await Task.Delay(Retention, time).ConfigureAwait(false);
            }
        }
        finally
        {
            _slow.TryRemove(key, out _);
        }
    }

    private async Task ExpireAsync((long, int) key, HandlerRun delivery)
    {
        await Task.Delay(Retention, time).ConfigureAwait(false);
        _unreported.TryRemove(new(key, delivery));
    }
}
