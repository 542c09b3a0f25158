using System.Diagnostics;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Runs <see cref="Program"/> in its own process, because it limits the thread pool to one worker.</summary>
internal static class SimulationProcess
{
    // This only guards against a hang. All deadlines that the simulation checks are in virtual time.
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(10);

    public static async Task<(int ExitCode, string Output)> RunAsync(string arguments)
    {
        var launcher = Path.ChangeExtension(typeof(Program).Assembly.Location, OperatingSystem.IsWindows() ? "exe" : null);
        var start = new ProcessStartInfo(launcher, arguments.Split(' '))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using var process = Process.Start(start)!;
        var reading = Task.WhenAll(process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.WaitForExitAsync().WaitAsync(HangTimeout);
        }
        catch (TimeoutException)
        {
            process.Kill();
            Assert.Fail($"the simulation did not exit within {HangTimeout}:\n{string.Concat(await reading)}");
        }

        return (process.ExitCode, string.Concat(await reading));
    }
}
