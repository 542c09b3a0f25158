using System.Globalization;

namespace Orleans.Doozer;

/// <summary>
/// Checks the file and memory limits of this process. It depends only on the core library, because a process with too few file
/// descriptors cannot even load its own assemblies.
/// </summary>
internal static class ProcessLimits
{
    // Each assembly of a single-file program holds a descriptor for that file, 290 in total. The journal and the connections to
    // other nodes need some too.
    private const int ReservedFiles = 360;
    private const int MinFiles = 448;

    // The .NET heap may use 75% of a container's memory, and the rest of the process needs more than the remainder. With 72 MiB,
    // the operating system killed a node soon after startup.
    private const long MinContainerMemory = 80 << 20;

    // This limit applies to the heap alone.
    private const long MinMemory = 48 << 20;
    private const long BaseMemory = 16 << 20;

    // Other nodes decide what a voter must accept. This is the smallest heap that holds all shares of the memory budget.
    private const long SafeMemory = 128 << 20;

    // With 3,900 MiB, a node exits without a message right after it bootstraps its cluster; with 4,800 MiB, it works.
    private const long MinAddressSpace = 4500L << 20;

    // The memory overhead of a file, in addition to its path and value.
    private const long FileOverhead = 100;

    private const string HistoryHint = ". Deleted files take memory too, for as long as they are in the history";

    private static readonly int OpenFileLimit = (int)ReadLimit("Max open files", int.MaxValue);
    private static readonly long AddressSpace = ReadLimit("Max address space", long.MaxValue);

    /// <summary>Gets the size that the heap may reach. It respects a container's limit as .NET detects it.</summary>
    public static long Memory => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    /// <summary>Gets the reason why a node cannot run in this process and the remedy, or null if it can run.</summary>
    public static string? Problem
    {
        get
        {
            if (OpenFileLimit < MinFiles)
            {
                return $"this process may have {OpenFileLimit} files and connections open, and needs {MinFiles} at least: "
                    + "raise the limit with 'ulimit -n 4096' before the start, "
                    + "LimitNOFILE=4096 in a unit file, or --ulimit nofile=4096 for a container";
            }

            if (AddressSpace < MinAddressSpace)
            {
                return $"this process may use {AddressSpace >> 20} MiB of virtual memory, "
                    + $"and .NET reserves {MinAddressSpace >> 20} at least: {AddressSpaceRemedy}";
            }

            if (IsContainerTooSmall)
            {
                return $"the container or machine of this process has less than {MinContainerMemory >> 20} MiB of "
                    + "memory: increase it, preferably to 256 MiB";
            }

            return Memory < MinMemory
                ? $"{DescribeMemory()}, and needs {MinMemory >> 20} MiB at least, preferably 256: {MemoryRemedy}"
                : null;
        }
    }

    /// <summary>Gets a warning about a limit that may crash the node later and the remedy, or null if there is none.</summary>
    public static string? Warning => Memory < SafeMemory
        ? $"{DescribeMemory()}; below {SafeMemory >> 20} MiB, large values written by clients can crash this node: {MemoryRemedy}"
        : null;

    /// <summary>Gets the message to report when the process has run out of memory.</summary>
    public static string OutOfMemoryMessage => $"{DescribeMemory()}, and that was too little: {MemoryRemedy}{HistoryHint}";

    /// <summary>Describes why a store cannot fit in this process and the remedy, or returns null if it may fit.</summary>
    /// <param name="files">The number of files in the store.</param>
    /// <param name="bytes">The total size of their paths and values.</param>
    /// <param name="memory">The available memory, or null for the limit of this process.</param>
    public static string? DescribeShortage(long files, long bytes, long? memory = null)
    {
        var data = bytes + (files * FileOverhead);
        return BaseMemory + data <= (memory ?? Memory)
            ? null
            : $"{DescribeMemory()}, and with the data of this store it needs about {(MinMemory + (3 * data)) >> 20}: "
                + $"{MemoryRemedy}{HistoryHint}";
    }

    // .NET reserves half of the address space for its heap.
    private static string MemoryRemedy => AddressSpace / 2 < Memory
        ? $"it may use only {AddressSpace >> 20} MiB of virtual memory, and .NET reserves much more than it uses; {AddressSpaceRemedy}"
        : "raise the memory limit of its container, or DOTNET_GCHeapHardLimit";

    private static string AddressSpaceRemedy =>
        "lift that limit, with 'ulimit -v unlimited' before the start or LimitAS=infinity in a unit file";

    // .NET does not report the total memory, so it is derived from the threshold at which the GC starts to conserve memory.
    private static bool IsContainerTooSmall =>
        GC.GetConfigurationVariables().TryGetValue("GCHighMemPercent", out var percent)
        && GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes * 100 < MinContainerMemory * (percent as long? ?? 0);

    /// <summary>Returns a listener's connection limit, such that all listeners together leave enough file descriptors.</summary>
    public static int MaxConnections(int max) => Math.Clamp((OpenFileLimit - ReservedFiles) / 3, 1, max);

    private static string DescribeMemory() => $"this process may use {Memory >> 20} MiB of memory";

    // The JIT's runtime, or else doozerd itself, has raised the soft limit of open files to the hard one.
    private static long ReadLimit(string name, long unlimited)
    {
        const string Limits = "/proc/self/limits";
        var line = File.Exists(Limits)
            ? Array.Find(File.ReadAllLines(Limits), line => line.StartsWith(name, StringComparison.Ordinal))
            : null;
        var softLimit = line?[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0];
        return long.TryParse(softLimit, NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? Math.Min(limit, unlimited)
            : unlimited;
    }
}
