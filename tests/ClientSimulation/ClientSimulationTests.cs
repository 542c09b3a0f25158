using System.Diagnostics;

namespace Orleans.Doozer.ClientSimulation;

public sealed class ClientSimulationTests
{
    // Seeds 68 and 132 cover the timeout of the probe for a partitioned node.
    private static readonly string[] RegressionSeeds = ["68", "132"];

    /// <summary>The second process starts at a later seed, so a run also must not depend on the runs before it.</summary>
    [Fact]
    public async Task Seeds_InTwoProcesses_PassWithTheSameTraces()
    {
        var hashes = await Task.WhenAll(SweepAsync(from: 1, seeds: 40), SweepAsync(from: 31, seeds: 10));

        Assert.Equal(40 + RegressionSeeds.Length, hashes[0].Length);
        Assert.Equal(hashes[0][30..], hashes[1]);
    }

    private static async Task<string[]> SweepAsync(int from, int seeds)
    {
        string[] arguments =
        [
            typeof(Program).Assembly.Location, "--hashes",
            "--from", $"{from}", "--seeds", $"{seeds}", "--also", .. RegressionSeeds,
        ];
        var dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        using var process = Process.Start(new ProcessStartInfo(dotnet, arguments) { RedirectStandardOutput = true })!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, output);
        return [.. output.Split('\n').Where(line => line.Contains(" hash ", StringComparison.Ordinal))];
    }
}
