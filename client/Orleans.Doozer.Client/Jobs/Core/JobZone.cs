using TimeZoneConverter;

namespace Orleans.Doozer;

/// <summary>Accepts IANA and Windows time zone names on every system. .NET itself converts them only where it has ICU.</summary>
internal static class JobZone
{
    /// <summary>
    /// The name to store, which is the IANA name, so that processes on different systems agree on a job's plan.
    /// </summary>
    public static string Normalize(string name) => !IsUtc(name) && TZConvert.TryWindowsToIana(name, out var iana) ? iana : name;

    /// <exception cref="FormatException">The zone is unknown.</exception>
    public static TimeZoneInfo Find(string name)
    {
        if (IsUtc(name))
        {
            return TimeZoneInfo.Utc;
        }

        if (TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone) || TZConvert.TryGetTimeZoneInfo(name, out zone))
        {
            return zone;
        }

        // Minimal container images have no time zone data.
        throw new FormatException(TimeZoneInfo.GetSystemTimeZones().Any(known => known.BaseUtcOffset != TimeSpan.Zero)
            ? $"unknown time zone '{name}': use an IANA name such as 'Europe/Berlin', a Windows name, or 'UTC'"
            : $"unknown time zone '{name}': this machine has no time zone data; install the package tzdata, or use 'UTC'");
    }

    private static bool IsUtc(string name) => name.Equals("UTC", StringComparison.OrdinalIgnoreCase);
}
