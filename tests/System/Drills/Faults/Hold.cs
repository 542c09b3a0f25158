namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Decides how long a fault, or the rest before it, lasts.</summary>
internal static class Hold
{
    public static Step None { get; } = _ => Task.CompletedTask;

    public static Step For(double seconds) => run => Task.Delay(TimeSpan.FromSeconds(seconds), run.Stop);

    public static Step UpTo(double seconds) => run => Task.Delay(run.Draw(seconds), run.Stop);

    /// <summary>Waits until Orleans has declared the first victim dead.</summary>
    public static Step UntilEvicted(TimeSpan? doozerdLimit = null) => async run =>
    {
        var victim = run.Round.Victims[0];
        var took = await run.PollAsync(() => run.Cluster.IsEvictedAsync(victim), $"{victim} is declared dead", doozerdLimit);
        run.Measure("eviction", took);
    };
}
