namespace Orleans.Doozer;

/// <summary>
/// Keeps the version of Orleans' membership table from falling after a restore or a recovery. Durable Jobs record a version, and
/// wait until the table has reached it.
/// </summary>
internal static class MembershipVersions
{
    // The version is a 32-bit number, so it counts the seconds since 2026.
    private const long EpochSeconds = 1_767_225_600;
    private const long RevisionsPerSecond = 1_000_000;

    /// <summary>
    /// Returns the lowest version for a store at a revision, which is 0 unless that store has been restored or recovered. Its
    /// revisions then continue at the time in microseconds, and no table changes once a second for long.
    /// </summary>
    public static int LowestAt(long revision) => (int)Math.Clamp((revision / RevisionsPerSecond) - EpochSeconds, 0, int.MaxValue / 2);
}
