using System.Globalization;
using System.Runtime;
using System.Runtime.InteropServices;

namespace Doozer.Silo;

/// <summary>
/// Lets requests go before the thread on which .NET compiles methods anew. A write wakes some dozen threads, and each may wait a whole time slice behind that one. Linux (from 6.12) lets
/// a thread that wakes interrupt one that has asked for longer slices. Its share of the processor stays: it stops all threads now and then, so with a low priority on a busy machine it would
/// stop the node for long.
/// </summary>
internal static class CompilerThread
{
    // The kernel keeps 15 characters of a name.
    private const string Name = ".NET Tiered Com";
    private const ulong SliceNanoseconds = 100_000_000;
    private const uint Usual = 0;
    private static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(1);

    // The C library has these calls only from 2.41 on.
    private static readonly (int Set, int Get)? Calls = !OperatingSystem.IsLinux() ? null : RuntimeInformation.ProcessArchitecture switch
    {
        Architecture.X64 => (314, 315),
        Architecture.Arm64 => (274, 275),
        _ => null,
    };

    /// <summary>Goes on until it is stopped: the thread ends after 4 s without work, and the next one is another.</summary>
    public static async Task HoldBackAsync(TimeProvider time, CancellationToken stop)
    {
        string? thread = null;
        for (var compiled = 0L; Calls is not null && !stop.IsCancellationRequested;)
        {
            var isBusy = compiled != (compiled = JitInfo.GetCompiledMethodCount());
            if (isBusy && !Directory.Exists(thread) && (thread = Find(Name)) is not null)
            {
                Lengthen(int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture));
            }

            await Task.Delay(isBusy ? Busy : Idle, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>The directory of a thread of this process; null when there is none of that name.</summary>
    internal static string? Find(string name)
    {
        try
        {
            return Directory.EnumerateDirectories("/proc/self/task").FirstOrDefault(task => File.ReadAllText(Path.Combine(task, "comm")).TrimEnd('\n') == name);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // A thread has ended meanwhile, or /proc is hidden.
            return null;
        }
    }

    /// <summary>Gives a thread long slices, and leaves it the priority that the operator chose.</summary>
    /// <returns>Whether the kernel took it. Without, the node is only slower at first.</returns>
    internal static bool Lengthen(int thread)
    {
        var (attributes, size) = (default(Attributes), Marshal.SizeOf<Attributes>());
        if (Calls is not var (set, get) || Call(get, thread, ref attributes, size, 0) != 0 || attributes.Policy != Usual)
        {
            return false;
        }

        attributes.Runtime = SliceNanoseconds;
        return Call(set, thread, ref attributes, 0, 0) == 0;
    }

    [DllImport("libc", EntryPoint = "syscall")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nint Call(nint number, nint thread, ref Attributes attributes, nint third, nint fourth);

    /// <summary>The kernel's <c>sched_attr</c>.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 48)]
    private struct Attributes
    {
        [FieldOffset(4)]
        public uint Policy;

        [FieldOffset(24)]
        public ulong Runtime;
    }
}
