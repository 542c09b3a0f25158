using System.Globalization;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.Benchmarks.Servers;

/// <summary>Measures the resource usage of processes through /proc.</summary>
internal sealed class UsageMeter
{
    private readonly List<(string Name, int ProcessId, double CpuSeconds)> _start;

    /// <summary>Starts the measurement.</summary>
    public UsageMeter(IEnumerable<(string Name, int ProcessId)> processes) =>
        _start = [.. processes.Select(process => (process.Name, process.ProcessId, ReadCpuTime(process.ProcessId).TotalSeconds))];

    /// <summary>Returns the usage since the start, omitting processes that have exited.</summary>
    public IReadOnlyList<ProcessUsage> Stop(TimeSpan elapsed) =>
    [
        .. _start.Where(process => IsAlive(process.ProcessId)).Select(process => new ProcessUsage(
            process.Name,
            process.ProcessId,
            (ReadCpuTime(process.ProcessId).TotalSeconds - process.CpuSeconds) / elapsed.TotalSeconds,
            ReadMemoryMb(process.ProcessId, "VmRSS:"),
            ReadMemoryMb(process.ProcessId, "VmHWM:"))),
    ];

    /// <summary>Reads the resident memory in MiB.</summary>
    public static double ReadMemoryMb(int processId) => ReadMemoryMb(processId, "VmRSS:");

    /// <summary>Reads the resident memory without mapped files, which processes share and the kernel can drop, in MiB.</summary>
    public static double ReadAnonymousMemoryMb(int processId) => ReadMemoryMb(processId, "RssAnon:");

    /// <summary>Reads the highest resident memory so far in MiB.</summary>
    public static double ReadPeakMemoryMb(int processId) => ReadMemoryMb(processId, "VmHWM:");

    /// <summary>Checks whether a process exists.</summary>
    public static bool IsAlive(int processId) => Directory.Exists($"/proc/{processId}");

    /// <summary>Reads a process's CPU clock. The 10 ms steps of /proc are too coarse for an idle node.</summary>
    /// <exception cref="UsageException">The process has exited.</exception>
    public static TimeSpan ReadCpuTime(int processId) =>
        GetCpuClock(processId, out var clock) == 0 && GetTime(clock, out var time) == 0
            ? TimeSpan.FromSeconds(time.Seconds) + TimeSpan.FromTicks(time.Nanoseconds / TimeSpan.NanosecondsPerTick)
            : throw Exited(processId);

    [DllImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static extern int GetCpuClock(int processId, out int clock);

    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeSpec time);

    private static UsageException Exited(int processId) => new($"process {processId} has exited");

    private static double ReadMemoryMb(int processId, string field)
    {
        var lines = IsAlive(processId) ? File.ReadLines($"/proc/{processId}/status") : [];
        var line = lines.FirstOrDefault(line => line.StartsWith(field, StringComparison.Ordinal)) ?? throw Exited(processId);
        return Parse(line[field.Length..].Replace("kB", "", StringComparison.Ordinal).Trim()) / 1024;
    }

    private static double Parse(string number) => double.Parse(number, CultureInfo.InvariantCulture);

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeSpec(nint Seconds, nint Nanoseconds);
}

/// <summary>Measures how busy the whole machine is.</summary>
internal sealed class MachineMeter
{
    // USER_HZ is 100 on every Linux architecture that .NET supports.
    private const double TicksPerSecond = 100;
    private readonly double _start = ReadBusySeconds();

    /// <summary>Returns the average number of busy cores since the start.</summary>
    public double Stop(TimeSpan elapsed) => (ReadBusySeconds() - _start) / elapsed.TotalSeconds;

    private static double ReadBusySeconds()
    {
        // The fields are: cpu user nice system idle iowait irq softirq. All except idle and iowait count as busy.
        var fields = File.ReadLines("/proc/stat").First().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return new[] { 1, 2, 3, 6, 7 }.Sum(field => double.Parse(fields[field], CultureInfo.InvariantCulture)) / TicksPerSecond;
    }
}
