using System.Diagnostics;
using Orleans.Doozer.Testing;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// A seed must reproduce its run, both in this process and in another one with different string hash codes.
/// </summary>
public class DeterminismTests
{
    private const int Seeds = 20;

    [Fact]
    public void Simulation_SameSeedTwice_SameTrace() => Assert.Equal(Report.Hashes(5), Report.Hashes(5));

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Simulation_OtherProcess_SameTraces()
    {
        string[] arguments = [typeof(Report).Assembly.Location, "--hashes", $"{Seeds}"];
        using var process = Process.Start(new ProcessStartInfo(Environment.ProcessPath!, arguments) { RedirectStandardOutput = true })!;
        var hashes = process.StandardOutput.ReadToEnd();
        process.WaitForExit();

        Assert.Equal(Report.Hashes(Seeds), hashes.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));
    }
}
