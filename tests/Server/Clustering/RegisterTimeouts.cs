namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Timeouts for register nodes. The defaults are about a second long, which a busy machine exceeds.</summary>
internal static class RegisterTimeouts
{
    /// <summary>Gets table options whose connection probes do not time out.</summary>
    public static DoozerTableOptions LongProbes => new() { ConnectTimeout = TestTimes.Hang };

    /// <summary>Extends the timeouts, so that only a hang exceeds them.</summary>
    public static RegisterNodeOptions WithLongTimeouts(this RegisterNodeOptions options)
    {
        options.ConnectTimeout = options.CallTimeout = options.OperationTimeout = TestTimes.Hang;
        return options;
    }

    /// <summary>
    /// Shortens the timeouts. Use them in virtual time, or for a node whose operations either must fail or are retried forever.
    /// </summary>
    public static void UseShortTimeouts(RegisterNodeOptions options) =>
        options.CallTimeout = options.OperationTimeout = TimeSpan.FromMilliseconds(300);
}
