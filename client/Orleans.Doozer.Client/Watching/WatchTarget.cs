namespace Orleans.Doozer;

/// <summary>A watch's parsed pattern, and what it reports besides changes (<see cref="WatchOptions"/>).</summary>
internal readonly record struct WatchTarget(Glob Glob, int ProgressInterval = 0, bool IncludesPurged = false)
{
    /// <summary>
    /// Returns the first revision after another at which progress is due. These are the multiples of the interval, so that many
    /// watches are due together, and their stream rarely needs to look at all of them.
    /// </summary>
    public static Revision FindProgressAfter(Revision reported, int interval) =>
        new(interval == 0 ? long.MaxValue : ((reported.Value / interval) + 1) * interval);
}
