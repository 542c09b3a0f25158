namespace Orleans.Doozer;

/// <summary>Converts timestamps as nodes store and send them: Unix milliseconds, with 0 for none.</summary>
internal static class StoreTime
{
    /// <summary>The end of the year 9999.</summary>
    public const long MaxMs = 253_402_300_799_999;

    public static DateTimeOffset? FromMs(long ms) => ms is > 0 and <= MaxMs ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    public static long ToMs(DateTimeOffset? time) => time?.ToUnixTimeMilliseconds() ?? 0;
}
