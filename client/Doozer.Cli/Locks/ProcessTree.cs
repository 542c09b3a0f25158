using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Doozer.Cli.Locks;

/// <summary>Finds the descendants of processes.</summary>
internal static class ProcessTree
{
    // The fields of /proc/PID/stat are counted from the state, which follows the program's name.
    private const int ThreadCountField = 17;
    private const int StartTimeField = 19;

    /// <summary>
    /// Lists the given processes that still run, followed by their descendants. On Windows, the list is empty, because the
    /// runtime finds the descendants when it kills a process.
    /// </summary>
    internal static int[] Of(params int[] roots)
    {
        if (roots.Length == 0 || OperatingSystem.IsWindows())
        {
            return [];
        }

        if (OperatingSystem.IsLinux())
        {
            return [.. Walk(roots, ReadChildren).Where(IsRunning)];
        }

        return FromPs(roots);
    }

    /// <summary>Returns the process that has a PID now, or null if there is none or the system hides it.</summary>
    internal static ProcessIdentity? Identify(int process)
    {
        if (OperatingSystem.IsLinux())
        {
            string[] fields = ReadStatus(process);
            if (fields.Length <= StartTimeField)
            {
                return null;
            }

            return new(process, long.Parse(fields[StartTimeField], CultureInfo.InvariantCulture));
        }

        try
        {
            using var found = Process.GetProcessById(process);
            return new(process, found.StartTime.ToUniversalTime().Ticks);
        }
        catch (Exception exception) when (exception is ArgumentException or InvalidOperationException or Win32Exception)
        {
            // The process has exited, or belongs to another user.
            return null;
        }
    }

    /// <summary>Asks <c>ps</c>, for systems without /proc, such as macOS.</summary>
    internal static int[] FromPs(params IEnumerable<int> roots)
    {
        var start = new ProcessStartInfo("/bin/ps", ["-A", "-o", "pid=", "-o", "ppid="]) { RedirectStandardOutput = true };
        using Process ps = Process.Start(start)!;
        ILookup<int, int> children = Parse(ps.StandardOutput.ReadToEnd()).Chunk(2).ToLookup(pair => pair[1], pair => pair[0]);
        ps.WaitForExit();
        return [.. Walk(roots, parent => children[parent]).Intersect(children.SelectMany(siblings => siblings))];
    }

    /// <summary>Lists the children of a process on Linux.</summary>
    internal static IEnumerable<int> ReadChildren(int parent)
    {
        try
        {
            return [.. Directory.GetDirectories($"/proc/{parent}/task").SelectMany(ReadChildrenOfThread)];
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The process has just exited, or /proc hides it because it belongs to another user.
            return [];
        }
    }

    private static List<int> Walk(IEnumerable<int> roots, Func<int, IEnumerable<int>> childrenOf)
    {
        HashSet<int> seen = [];
        List<int> found = [.. roots.Where(seen.Add)];
        for (int index = 0; index < found.Count; index++)
        {
            found.AddRange(childrenOf(found[index]).Where(seen.Add));
        }

        return found;
    }

    private static bool IsRunning(int process)
    {
        string[] fields = ReadStatus(process);

        // A process whose main thread has exited is shown as a zombie while its other threads work.
        return fields.Length > ThreadCountField && (fields[0] != "Z" || fields[ThreadCountField] != "1");
    }

    private static string[] ReadStatus(int process)
    {
        string status = ReadOrEmpty($"/proc/{process}/stat");
        return status[(status.LastIndexOf(')') + 1)..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
    }

    private static IEnumerable<int> ReadChildrenOfThread(string thread) => Parse(ReadOrEmpty($"{thread}/children"));

    private static string ReadOrEmpty(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // The thread has just exited, or /proc hides it.
            return "";
        }
    }

    private static IEnumerable<int> Parse(string numbers) =>
        numbers.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(number => int.Parse(number, CultureInfo.InvariantCulture));
}
