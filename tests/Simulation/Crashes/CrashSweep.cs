namespace Orleans.Doozer.Simulation;

/// <summary>Runs <see cref="CrashSchedule"/> repeatedly, crashing at a different step each time.</summary>
/// <param name="every">The stride between steps; 1 for every step.</param>
internal sealed class CrashSweep(int every)
{
    private const int LongestFollow = 60;
    private readonly IReadOnlyList<CrashPoint> _points = CrashSchedule.Run().Points;

    /// <summary>Crashes once per run, for each number of unsynced writes that may have reached the disk.</summary>
    /// <param name="downMs">How long the node stays down.</param>
    /// <returns>The number of runs.</returns>
    /// <exception cref="AggregateException">A check failed. The messages identify the crash.</exception>
    public int CrashOnce(int downMs)
    {
        var crashes = _points.Where(IsTaken).SelectMany(
            point => Enumerable.Range(0, point.Unsynced + 1).Select(kept => (Point: point, Kept: kept)));
        return crashes.AsParallel().Sum(crash =>
        {
            Run($"{crash.Point}, {crash.Kept} kept", new(crash.Point.Number, crash.Kept, downMs * 1000), 0);
            return 1;
        });
    }

    /// <summary>Crashes a node during a transfer, install or start, and again at each of its next steps.</summary>
    /// <inheritdoc cref="CrashOnce"/>
    public int CrashTwice()
    {
        var crashes = _points.Where(IsInstall).Where(IsTaken).SelectMany(
            point => new SortedSet<int> { 0, point.Unsynced }.Select(kept => (Point: point, Kept: kept)));
        return crashes.AsParallel().Sum(crash =>
        {
            var follow = 1;
            while (follow <= LongestFollow
                && Run($"{crash.Point}, {crash.Kept} kept, then its step {follow}", new(crash.Point.Number, crash.Kept, 4_000), follow) == 2)
            {
                follow++;
            }

            return follow;
        });
    }

    private static bool IsInstall(CrashPoint point) =>
        point.Step is "snapshot asked for" or "chunk received" or "install to be saved" or "install saved" or "installed" or "started";

    /// <returns>The number of crashes injected.</returns>
    private static int Run(string what, PlannedCrash crash, int follow)
    {
        var (_, crashes, failure) = CrashSchedule.Run(crash, follow);
        SimFailure.Require(failure is null, "crash", $"a check failed after the crash at {what}:\n{failure}");
        SimFailure.Require(crashes > 0, "crash", $"the planned crash at {what} did not occur");
        return crashes;
    }

    private bool IsTaken(CrashPoint point) => point.Number % every == 0;
}
