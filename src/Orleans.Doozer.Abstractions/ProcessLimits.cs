using System.Globalization;

namespace Orleans.Doozer;

/// <summary>How much of the machine this process may have. Nothing but the core library is needed here: with too few files a program cannot even load its
/// own parts.</summary>
internal static class ProcessLimits
{
    // Each part of a program that was published as one file keeps that file open once more, 290 times in all. The journal and the other nodes need some, too.
    private const int OwnFiles = 360;
    private const int LeastFiles = 448;

    // Of a container's memory .NET's heap may have three quarters, and the rest of the program needs more than what is left. The system ended a node with 72 MiB soon after its start.
    private const long LeastContainer = 80 << 20;

    // This is for the heap alone.
    private const long LeastMemory = 48 << 20;
    private const long OwnMemory = 16 << 20;

    // Other nodes decide what a voter has to take. With 80 MiB values of 1 MB ended it, with 96 it lived on until the store was full.
    private const long SafeMemory = 96 << 20;

    // With 3,900 MiB it ends without a word as soon as it has founded its cluster; with 4,800 it serves.
    private const long LeastAddressSpace = 4500L << 20;

    // What a file takes beside its path and value.
    private const long FileMemory = 100;

    private const string History = ". Deleted files take memory too, for as long as they are in the history";

    private static readonly int Files = (int)ReadLimit("Max open files", int.MaxValue);
    private static readonly long AddressSpace = ReadLimit("Max address space", long.MaxValue);

    /// <summary>Why a node cannot run in this process, and what to do; null if it can.</summary>
    public static string? Problem =>
        Files < LeastFiles
            ? $"this process may have {Files} files and connections open, and needs {LeastFiles} at least: raise the limit with "
                + "'ulimit -n 4096' before the start, "
                + "LimitNOFILE=4096 in a unit file, or --ulimit nofile=4096 for a container"
            : AddressSpace < LeastAddressSpace ? $"this process may use {AddressSpace >> 20} MiB of virtual memory, and .NET reserves {LeastAddressSpace >> 20} at least: {MoreAddresses}"
            : IsContainerTooSmall ? $"the container or machine of this process has less than {LeastContainer >> 20} MiB of "
                + "memory: increase it, preferably to 256 MiB"
            : Memory < LeastMemory ? $"{DescribeMemory()}, and needs {LeastMemory >> 20} MiB at least, preferably 256: "
                + $"{MoreMemory}" : null;

    /// <summary>What may end a node in this process later, and what to do; null for nothing.</summary>
    public static string? Doubt => Memory < SafeMemory ? $"{DescribeMemory()}; below {SafeMemory >> 20} MiB, large values "
        + $"written by clients can crash this node: {MoreMemory}" : null;

    /// <summary>What to tell when memory ran out.</summary>
    public static string OutOfMemory => $"{DescribeMemory()}, and that was too little: {MoreMemory}{History}";

    /// <summary>Why a store cannot be held in this process, and what to do; null if it may fit. Only what never could is ruled out.</summary>
    /// <param name="files">How many files it has.</param>
    /// <param name="bytes">What their paths and values take.</param>
    /// <param name="memory">What there is for it; null for all that this process may use.</param>
    public static string? DescribeLack(long files, long bytes, long? memory = null)
    {
        var data = bytes + (files * FileMemory);
        return OwnMemory + data <= (memory ?? Memory) ? null : $"{DescribeMemory()}, and with the data of this store it needs about {(LeastMemory + (3 * data)) >> 20}: {MoreMemory}{History}";
    }

    // .NET reserves half of the addresses for what it may allocate.
    private static string MoreMemory => AddressSpace / 2 < Memory
        ? $"it may use only {AddressSpace >> 20} MiB of virtual memory, and .NET reserves much more than it uses; {MoreAddresses}"
        : "raise the memory limit of its container, or DOTNET_GCHeapHardLimit";

    private static string MoreAddresses => "lift that limit, with 'ulimit -v unlimited' before the start or LimitAS=infinity in a unit file";

    private static long Memory => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    // .NET does not tell how much there is in all, only how much of it may be in use before it saves.
    private static bool IsContainerTooSmall =>
        GC.GetConfigurationVariables().TryGetValue("GCHighMemPercent", out var percent) && GC.GetGCMemoryInfo().HighMemoryLoadThresholdBytes * 100 < LeastContainer * (percent as long? ?? 0);

    /// <summary>A part of the memory that this process may have, and no more than enough. A container's limit counts, as .NET sees it.</summary>
    public static long ShareOfMemory(int part, long most) => Math.Min(most, Memory / part);

    /// <summary>How many connections a listener may keep so that all of them together leave enough files to the rest of the process.</summary>
    public static int Connections(int most) => Math.Clamp((Files - OwnFiles) / 3, 1, most);

    private static string DescribeMemory() => $"this process may use {Memory >> 20} MiB of memory";

    // .NET has raised the soft limit to the hard one.
    private static long ReadLimit(string name, long unlimited)
    {
        const string Limits = "/proc/self/limits";
        var line = File.Exists(Limits) ? Array.Find(File.ReadAllLines(Limits), line => line.StartsWith(name, StringComparison.Ordinal)) : null;
        return long.TryParse(line?[name.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries)[0], NumberStyles.None, CultureInfo.InvariantCulture, out var limit)
            ? Math.Min(limit, unlimited)
            : unlimited;
    }
}
