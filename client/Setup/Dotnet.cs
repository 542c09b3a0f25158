using System.Diagnostics;

namespace Doozer.Setup;

/// <summary>Runs commands of the .NET SDK.</summary>
internal static class Dotnet
{
    /// <summary>Runs a command and returns its standard output, which is in English so that callers can parse it.</summary>
    public static async Task<string> RunAsync(string directory, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = directory, RedirectStandardOutput = true };
        start.Environment["DOTNET_CLI_UI_LANGUAGE"] = "en";

        // A reused MSBuild process would outlive the command and keep its output open.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        if (process.ExitCode != 0)
        {
            throw new SetupException($"'dotnet {string.Join(' ', arguments)}' exited with code {process.ExitCode}.\n{output}");
        }

        return output;
    }
}
