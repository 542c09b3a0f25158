using System.Collections.Concurrent;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// The batches and the subscriptions that erasures have ended, and that this silo's readers may still have in memory. A call
/// for one of them would activate the erased grain, whose <c>OnActivateAsync</c> may write a state or subscribe again.
/// </summary>
/// <remarks>A batch is identified by its path, and a subscription by its ID. Neither reveals the grain's key.</remarks>
internal sealed class Withdrawals(TimeProvider time)
{
    // A reader can keep a batch through all of its attempts.
    private static readonly TimeSpan Lifetime = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<string, bool> _batches = [];
    private readonly ConcurrentDictionary<Guid, bool> _subscriptions = [];
    private readonly ConcurrentDictionary<Delivery, bool> _deliveries = [];

    /// <summary>Withdraws some batches and subscriptions, and cancels their calls, which may wait for the erasing call.</summary>
    public void Add(string[] names)
    {
        foreach (var name in names)
        {
            if (Guid.TryParse(name, out var subscription))
            {
                _subscriptions[subscription] = true;
            }
            else
            {
                _batches[name] = true;
            }
        }

        foreach (var (delivery, _) in _deliveries)
        {
            CancelIfWithdrawn(delivery);
        }

        ForgetLaterAsync(names).Ignore();
    }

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
        if (_batches.ContainsKey(delivery.Batch) || _subscriptions.ContainsKey(delivery.Subscription))
        {
            delivery.Cancel();
        }
    }

    private async Task ForgetLaterAsync(string[] names)
    {
        await Task.Delay(Lifetime, time).ConfigureAwait(false);
        foreach (var name in names)
        {
            _batches.TryRemove(name, out _);
            if (Guid.TryParse(name, out var subscription))
            {
                _subscriptions.TryRemove(subscription, out _);
            }
        }
    }

    /// <summary>One call of a subscriber. It has no timer to release.</summary>
    internal sealed class Delivery(string batch, Guid subscription) : CancellationTokenSource
    {
        public string Batch => batch;

        public Guid Subscription => subscription;
    }
}
