using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Requests;

/// <summary>Whether a transaction marks a stream event as applied, and whether its queue waits for that.</summary>
internal enum MarkUrgency
{
    NoMark,

    /// <summary>The batch is behind many others, so its mark may stay for long.</summary>
    Early,

    /// <summary>The batch is among the first of its queue.</summary>
    Urgent,
}

/// <summary>
/// Keeps the marks of exactly-once subscribers from filling a store or a quota. A mark is deleted only after all subscribers have
/// handled its batch, so those that run ahead must leave room for the last one. The first batches of each queue get that room.
/// </summary>
internal static class MarkRoom
{
    /// <summary>The percentage above the limit of events at which early marks are rejected.</summary>
    public const int EarlyPercent = 3;

    /// <summary>The percentage above the limit of events at which a commit with an urgent mark can no longer publish.</summary>
    public const int PublicationPercent = 5;

    /// <summary>The amount by which urgent marks and moves to <c>failed</c> may exceed an access token's quota.</summary>
    public const long QuotaBytes = 256 << 10;

    public const int UrgentBatches = 16;

    public static MarkUrgency UrgencyOf(DoozerTransaction transaction, StoreView view)
    {
        foreach (var write in transaction.Then)
        {
            if (write.Kind == WriteKind.Set && StreamFiles.FindMarkedBatch(write.Path) is { } batch)
            {
                var queue = DoozerPath.Parent(batch);
                var isEarly = view.TryGetName(queue, UrgentBatches - 1, out var last)
                    && string.CompareOrdinal(batch[(queue.Length + 1)..], last) > 0;
                return isEarly ? MarkUrgency.Early : MarkUrgency.Urgent;
            }
        }

        return MarkUrgency.NoMark;
    }
}
