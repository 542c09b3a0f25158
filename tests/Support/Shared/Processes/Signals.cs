using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.Testing;

/// <summary>Sends POSIX signals. A signal to a process that has exited has no effect.</summary>
internal static class Signals
{
    /// <summary>Sends a signal such as STOP. The <c>kill</c> program knows its number, which depends on the system.</summary>
    public static void Signal(this Process process, string name)
    {
        using var kill = Process.Start("kill", [$"-{name}", $"{process.Id}"]);
        kill.WaitForExit();
    }

    /// <summary>Sends a signal by its number, without the delay of starting a program.</summary>
    public static void Signal(this Process process, int number) => _ = Kill(process.Id, number);

    /// <summary>Returns a shell command that kills every process in a network namespace.</summary>
    public static string KillAllCommand(string networkNamespace) =>
        $"ip netns pids {networkNamespace} 2>/dev/null | xargs -r kill -9";

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int Kill(int process, int signal);
}
