namespace Orleans.Doozer;

/// <summary>Decides when a state is large enough for a warning.</summary>
internal static class StateSize
{
    /// <summary>The nodes' default for <c>MaxValueBytes</c>.</summary>
    public const int DefaultLimit = 1 << 20;

    private const int WarningPercent = 75;

    /// <summary>Returns the limit for a stored value, as far as the client has learned it.</summary>
    public static int LimitOf(IDoozer doozer) => (doozer as DoozerClient)?.MaxValueBytes ?? DefaultLimit;

    public static bool IsNearLimit(int bytes, int limit = DefaultLimit) => bytes * 100L >= (long)limit * WarningPercent;
}
