namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Counts the files of all stream providers in the cluster's default store.</summary>
internal static class Batches
{
    public static Task<int> CountFailedAsync(DrillRun run) => CountAsync(run, "failed/*/*");

    public static Task<int> CountDelayedAsync(DrillRun run) => CountAsync(run, "delayed/*/*");

    public static Task<int> CountMarksAsync(DrillRun run) => CountAsync(run, "applied/*/*/*");

    /// <summary>Waits until no batch is queued.</summary>
    public static Task DrainAsync(DrillRun run) =>
        run.PollAsync(async () => await CountAsync(run, "*/*") == 0, "the queues are empty");

    public static async Task RequireNoneFailedAsync(DrillRun run)
    {
        if (await CountFailedAsync(run) > 0)
        {
            throw new DrillFailure($"healthy batches have failed:\n{await run.Cluster.RunCliAsync(["streams"])}");
        }
    }

    private static async Task<int> CountAsync(DrillRun run, string glob)
    {
        await using var doozer = run.Cluster.ConnectClient(isTcp: true);
        return await doozer.WalkAsync($"/orleans-stream/*/*/{glob}", cancellationToken: run.Stop).CountAsync(run.Stop);
    }
}
