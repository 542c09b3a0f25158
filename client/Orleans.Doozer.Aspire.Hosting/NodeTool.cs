using System.Diagnostics;

namespace Orleans.Doozer.Aspire.Hosting;

/// <summary>
/// Prepares the .NET tool <c>doozerd</c>. The SDK does not synchronize processes that unpack a tool concurrently, so some nodes
/// would fail and the others would wait for them. The tool is therefore unpacked before any node starts.
/// </summary>
internal static class NodeTool
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// Gets the <c>dotnet</c> arguments that run the tool, before its own arguments. Without a version, the latest one runs.
    /// </summary>
    public static string[] Command { get; } = PackageVersion.Find() is { } version
        ? ["tool", "exec", "doozerd", "--version", version, "--yes", "--"]
        : ["tool", "exec", "doozerd", "--yes", "--"];

    /// <summary>Unpacks the tool. If that fails, the nodes fail too, and their logs show the cause.</summary>
    /// <param name="directory">The application host's project directory, which determines the package sources.</param>
    public static async Task UnpackAsync(string directory)
    {
        var lockPath = Path.Combine(Path.GetTempPath(), $"doozer-tool-{Environment.UserName}");
        var lockFile = await LockAsync(lockPath).ConfigureAwait(false);
        await using var unlocking = lockFile.ConfigureAwait(false);
        using var tool = Process.Start(new ProcessStartInfo("dotnet", [.. Command, "--version"])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        await Task.WhenAll(tool.StandardOutput.ReadToEndAsync(), tool.StandardError.ReadToEndAsync()).ConfigureAwait(false);
        await tool.WaitForExitAsync().ConfigureAwait(false);
    }

    /// <summary>Locks the file, waiting while another application host of this user holds it.</summary>
    private static async Task<FileStream> LockAsync(string path)
    {
        while (true)
        {
            try
            {
                return new(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (File.Exists(path))
            {
                await Task.Delay(RetryDelay).ConfigureAwait(false);
            }
        }
    }
}
