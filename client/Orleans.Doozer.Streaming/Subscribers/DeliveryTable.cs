using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;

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
/// <param name="receipt">Its result.</param>
/// <param name="startedAt">The timestamp at which its call began.</param>
internal sealed class HandlerRun(Task<Receipt> receipt, long startedAt)
{
    public Task<Receipt> Receipt => receipt;

    public long StartedAt => startedAt;

    /// <summary>Gets or sets how many of the batch's followers the same call has handled so far.</summary>
    public int HandledFollowers { get; set; }

    /// <summary>Gets or sets whether a later call reports this run's result.</summary>
    public bool IsClaimed { get; set; }

    public bool IsHandled => receipt is { IsCompletedSuccessfully: true, Result.IsHandled: true };
}

/// <summary>Keeps the runs for which a reader may still call, so that their handlers do not run again.</summary>
internal sealed class DeliveryTable([FromKeyedServices(DoozerClock.ServiceKey)] TimeProvider time)
{
    /// <summary>The duration from which a call's runs are kept. The caller of a faster one has rarely stopped waiting.</summary>
    public static readonly TimeSpan SlowTime = TimeSpan.FromSeconds(1);

    // This exceeds the reader's backoff and its next lookup.
    private static readonly TimeSpan Retention = TimeSpan.FromMinutes(2);

    private readonly ConcurrentDictionary<(long Delivery, int FirstIndex), HandlerRun> _runs = [];
    private readonly ConcurrentDictionary<(long Delivery, int FirstIndex), HandlerRun> _unreported = [];

    /// <summary>Returns the run whose result answers a call, or null if the handlers must run.</summary>
    public HandlerRun? Find(DoozerStreamBatch batch)
    {
        if (_unreported.TryRemove(KeyOf(batch), out var run) || _runs.TryGetValue(KeyOf(batch), out run))
        {
            run.IsClaimed = true;
            return run;
        }

        return null;
    }

    /// <summary>
    /// Returns the handled followers of a slow call whose own batch is handled, or null for any other call. A follower that is
    /// still running will be kept for its own call.
    /// </summary>
    public int? CountHandledFollowers(long delivery)
    {
        if (_runs.TryGetValue((delivery, 0), out var run) && run.IsHandled && IsSlow(run))
        {
            return run.HandledFollowers;
        }

        return null;
    }

    public void Add(DoozerStreamBatch batch, HandlerRun run) => _runs[KeyOf(batch)] = run;

    /// <summary>Forgets a run that has ended, unless its call was slow and a repetition would repeat its effects.</summary>
    public void Complete(DoozerStreamBatch batch, HandlerRun run)
    {
        if (run.Receipt is { IsCompletedSuccessfully: true, Result.Handshake: null } && IsSlow(run))
        {
            ExpireAsync(_runs, KeyOf(batch), run).Ignore();
        }
        else
        {
            _runs.TryRemove(KeyOf(batch), out _);
        }
    }

    /// <summary>Keeps the failure of a follower for its own call, which reports it once.</summary>
    public void KeepUnreported(DoozerStreamBatch batch, HandlerRun run)
    {
        // In a reentrant grain, that call can arrive while the follower is running.
        if (run.IsClaimed)
        {
            return;
        }

        _unreported[KeyOf(batch)] = run;
        ExpireAsync(_unreported, KeyOf(batch), run).Ignore();
    }

    private static (long, int) KeyOf(DoozerStreamBatch batch) => (batch.Delivery, batch.FirstIndex);

    private bool IsSlow(HandlerRun run) => time.GetElapsedTime(run.StartedAt) >= SlowTime;

    private async Task ExpireAsync(ConcurrentDictionary<(long, int), HandlerRun> table, (long, int) key, HandlerRun run)
    {
        await Task.Delay(Retention, time).ConfigureAwait(false);
        table.TryRemove(new(key, run));
    }
}
