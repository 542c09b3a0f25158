using System.Collections.Concurrent;
using Orleans.Doozer.SystemTests.Drills;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs drills as tests.</summary>
internal static class DrillAssert
{
    /// <summary>Gets the option for the seed of the scheduled tier, or for a fixed one outside it.</summary>
    public static string VariedSeed => $"--seed {Environment.GetEnvironmentVariable("DOOZER_TEST_SEED") ?? "1"}";

    public static Task PassesAsync(Func<DrillOptions, Drill> row, string options) =>
        PassesAsync(DrillCommand.Parse(row, options));

    public static async Task PassesAsync(Drill drill)
    {
        ConcurrentQueue<string> output = [];

        var exitCode = await DrillEngine.RunAsync(drill, output.Enqueue, CancellationToken.None);

        Assert.True(exitCode == 0, $"the drill exited with {exitCode}:\n{string.Join('\n', output)}");
    }
}
