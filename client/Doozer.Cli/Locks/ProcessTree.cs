using System.Diagnostics;
using System.Globalization;

namespace Doozer.Cli.Locks;

/// <summary>
/// Finds the descendants of a process. This must happen before it is signaled, because orphans get a new parent.
/// </summary>
internal static class ProcessTree
{
    /// <summary>
    /// Lists a process, followed by its descendants. On Windows the runtime finds them when it kills the process.
    /// </summary>
    internal static int[] Of(int root) =>
        OperatingSystem.IsWindows() ? [root] : OperatingSystem.IsLinux() ? [.. Walk(root, ReadChildren)] : FromPs(root);

    /// <summary>Asks <c>ps</c>, for systems without /proc, such as macOS.</summary>
    internal static int[] FromPs(int root)
    {
        var start = new ProcessStartInfo("/bin/ps", ["-A", "-o", "pid=", "-o", "ppid="]) { RedirectStandardOutput = true };
        using Process ps = Process.Start(start)!;
        ILookup<int, int> children = Parse(ps.StandardOutput.ReadToEnd()).Chunk(2).ToLookup(pair => pair[1], pair => pair[0]);
        ps.WaitForExit();
        return [.. Walk(root, parent => children[parent])];
    }

    private static IEnumerable<int> Walk(int parent, Func<int, IEnumerable<int>> childrenOf) =>
        childrenOf(parent).SelectMany(child => Walk(child, childrenOf)).Prepend(parent);

    private static IEnumerable<int> ReadChildren(int parent)
    {
        try
        {
            return [.. Directory.GetDirectories($"/proc/{parent}/task").SelectMany(ReadChildrenOfThread)];
        }
        catch (IOException)
        {
            // The process has just exited.
            return [];
        }
    }

    private static IEnumerable<int> ReadChildrenOfThread(string thread)
    {
        try
        {
            return Parse(File.ReadAllText($"{thread}/children"));
        }
        catch (IOException)
        {
            // The thread has just exited.
            return [];
        }
    }

    private static IEnumerable<int> Parse(string numbers) =>
        numbers.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(number => int.Parse(number, CultureInfo.InvariantCulture));
}
