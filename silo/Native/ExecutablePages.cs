using System.Globalization;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Doozer.Silo.Native;

/// <summary>
/// Unmaps the pages of the native executable that the start has touched. Most are never used again. The others stay in the page
/// cache, so using one again needs no disk, unless the kernel has needed that memory.
/// </summary>
internal static class ExecutablePages
{
    private const string Mappings = "/proc/self/smaps";
    private const int DoNotNeed = 4;

    /// <summary>Releases the pages. If the kernel refuses, they merely stay mapped.</summary>
    public static void Release()
    {
        if (RuntimeFeature.IsDynamicCodeSupported || Environment.ProcessPath is not { } path || !File.Exists(Mappings))
        {
            return;
        }

        foreach (var (start, end) in FindUnchanged(File.ReadLines(Mappings), path))
        {
            _ = Advise(start, end - start, DoNotNeed);
        }
    }

    /// <summary>Lists a file's read-only mappings that have no page of their own. Relocated data would be lost.</summary>
    public static List<(nuint Start, nuint End)> FindUnchanged(IEnumerable<string> mappings, string path)
    {
        var found = new List<(nuint, nuint)>();
        (nuint Start, nuint End)? candidate = null;
        var isExamined = false;
        foreach (var line in mappings)
        {
            switch (line.Split(' ', 6, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            {
                case [var range, "r--p" or "r-xp", _, _, _, var file] when file == path:
                    candidate = ParseRange(range);
                    isExamined = false;
                    break;
                case ["Anonymous:", "0", ..]:
                    isExamined = true;
                    break;

                // An emulator reports 0 for everything, which proves nothing.
                case ["Rss:", "0", ..] or ["Anonymous:" or "Swap:", not "0", ..]:
                    candidate = null;
                    break;

                // This line ends each mapping.
                case ["VmFlags:", ..] when isExamined && candidate is { } unchanged:
                    found.Add(unchanged);
                    candidate = null;
                    break;
                case ["VmFlags:", ..]:
                    candidate = null;
                    break;
            }
        }

        return found;
    }

    private static (nuint, nuint) ParseRange(string range)
    {
        var ends = Array.ConvertAll(
            range.Split('-'), static end => nuint.Parse(end, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        return (ends[0], ends[1]);
    }

    [DllImport("libc", EntryPoint = "madvise")]
    private static extern int Advise(nuint start, nuint length, int advice);
}
