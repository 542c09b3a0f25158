namespace Orleans.Doozer.Testing;

/// <summary>
/// Time limits for real processes and browsers, which cannot run in virtual time. They hold only on an idle machine, so only the
/// scheduled tier enforces them, by setting <c>DOOZER_TEST_DEADLINES=true</c>. Otherwise a limit only guards against a hang.
/// </summary>
internal static class Deadline
{
    private static readonly bool IsEnforced = Environment.GetEnvironmentVariable("DOOZER_TEST_DEADLINES") == "true";

    /// <summary>Returns the limit for something that takes at most this many seconds on an idle machine.</summary>
    public static TimeSpan Of(double seconds) => IsEnforced ? TimeSpan.FromSeconds(seconds) : TestTimes.Hang;
}
