using System.Collections.Concurrent;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// The batches and the subscriptions that erasures are removing, and that this silo's readers may still have in memory. A call
/// for one of them would activate the erased grain, whose <c>OnActivateAsync</c> may write a state or subscribe again.
/// </summary>
/// <remarks>
/// A withdrawal only postpones calls, because the erasure may fail, or an operator may undo it. A batch is identified by its path,
/// and a subscription by its ID. Neither reveals the grain's key.
/// </remarks>
internal sealed class Withdrawals(TimeProvider time)
{
    /// <summary>The time for which calls are postponed. A reader looks a subscription up again before it repeats a call.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);

    // A reader can keep a batch through all attempts of the batches that precede it.
    private static readonly TimeSpan Memory = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, long> _withdrawnAt = [];
    private readonly ConcurrentDictionary<Delivery, bool> _deliveries = [];

    /// <summary>Withdraws some batches and subscriptions, and cancels their calls, which may wait for the erasing call.</summary>
    public void Add(string[] names)
    {
        var now = time.GetTimestamp();
        foreach (var name in names)
        {
            _withdrawnAt[name] = now;
        }

        foreach (var (delivery, _) in _deliveries)
        {
            CancelIfWithdrawn(delivery);
        }

        ForgetLaterAsync(names, now).Ignore();
    }

    /// <summary>Determines whether an erasure may have deleted a batch.</summary>
    public bool MayHaveDeleted(string batch) => _withdrawnAt.ContainsKey(batch);

    /// <summary>Returns the call of a batch, whose token is canceled as soon as either is withdrawn.</summary>
    public Delivery Begin(string batch, Guid subscription)
    {
        var delivery = new Delivery(batch, subscription);
        _deliveries[delivery] = true;
        CancelIfWithdrawn(delivery);
        return delivery;
    }

    public void End(Delivery delivery) => _deliveries.TryRemove(delivery, out _);

    private void CancelIfWithdrawn(Delivery delivery)
    {
        if (!_withdrawnAt.IsEmpty && (IsPaused(delivery.Batch) || IsPaused($"{delivery.Subscription}")))
        {
            delivery.Cancel();
        }
    }

    private bool IsPaused(string name) => _withdrawnAt.TryGetValue(name, out var start) && time.GetElapsedTime(start) < Pause;

    private async Task ForgetLaterAsync(string[] names, long withdrawnAt)
    {
        await Task.Delay(Memory, time).ConfigureAwait(false);
        foreach (var name in names)
        {
            _withdrawnAt.TryRemove(new(name, withdrawnAt));
        }
    }

    /// <summary>One call of a subscriber. It has no timer to release.</summary>
    internal sealed class Delivery(string batch, Guid subscription) : CancellationTokenSource
    {
        public string Batch => batch;

        public Guid Subscription => subscription;
    }
}
