namespace Orleans.Doozer;

/// <summary>
/// Encodes the expiry of a file in its <see cref="LeaseId"/>, so that it needs no lease file and no field in any message. A write
/// carries a TTL, and the state machine stores the deadline that follows from the store's clock.
/// </summary>
/// <remarks>
/// The ID has a prefix of 20 bits, one bit that marks a TTL, and 43 bits of milliseconds. This layout is part of the store
/// format.
/// </remarks>
internal static class Expiry
{
    /// <summary>The store format that every member must read before a file can expire.</summary>
    public const int Format = 7;

    /// <summary>Describes the TTLs for which <see cref="IsValid"/> is true.</summary>
    public const string Range = "from 1 ms to 3,650 days";

    /// <summary>Explains <see cref="DoozerErrorCode.LeaseEnded"/> as the result of a write with a TTL.</summary>
    public const string Unsupported =
        "cannot write an expiring file, because some nodes run an older version; nothing was changed; upgrade all nodes";

    private const long Prefix = 0xE7D17L << 44;
    private const long TtlFlag = 1L << 43;
    private const long MaxMs = TtlFlag - 1;

    public static bool IsValid(TimeSpan ttl) => ttl >= TimeSpan.FromMilliseconds(1) && ttl <= TimeSpan.FromDays(3650);

    /// <summary>Determines whether an ID lies in the range of TTLs and deadlines.</summary>
    public static bool Contains(LeaseId id) => (id.Value & ~(TtlFlag | MaxMs)) == Prefix;

    public static LeaseId After(long ttlMs) => new(Prefix | TtlFlag | ttlMs);

    /// <summary>Returns the deadline of an ID in the range, for a file that is written at a time.</summary>
    public static LeaseId Resolve(LeaseId id, long timeMs)
    {
        if ((id.Value & TtlFlag) == 0)
        {
            return id;
        }

        return new(Prefix | Math.Min(timeMs + (id.Value & MaxMs), MaxMs));
    }

    /// <summary>Returns the time of a deadline, in Unix milliseconds.</summary>
    public static long TimeOf(LeaseId deadline) => deadline.Value & MaxMs;

    /// <summary>Returns the deadline in a stored file's lease, or null if it has none.</summary>
    public static DateTimeOffset? FindTime(LeaseId lease) => Contains(lease) ? StoreTime.FromMs(TimeOf(lease)) : null;

    /// <summary>Returns the ID of a deadline, or none for null.</summary>
    public static LeaseId At(DateTimeOffset? time) =>
        time is null ? LeaseId.None : new(Prefix | Math.Clamp(StoreTime.ToMs(time), 1, MaxMs));
}
