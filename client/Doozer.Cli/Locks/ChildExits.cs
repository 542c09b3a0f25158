using System.Runtime.InteropServices;

namespace Doozer.Cli.Locks;

/// <summary>
/// Reads the wait status of this process's children on Linux. The runtime reports a death by signal N as the exit code 128 + N,
/// and reaps a child as soon as it receives SIGCHLD. That signal therefore has its default action while this object exists.
/// </summary>
internal sealed class ChildExits : IDisposable
{
    private const int ChildSignal = 17;
    private const int BsdChildSignal = 20;
    private const int AnyChild = 0;
    private const int ExitedWithoutReaping = 0x4 | 0x1000000;
    private const int ExitedNormally = 1;
    private const int Interrupted = 4;

    // The layout of 'struct sigaction' depends on the C library, but it is smaller than this, and zeros mean the default action.
    private const int ActionBytes = 256;

    private readonly byte[] _runtimeAction = new byte[ActionBytes];

    /// <summary>Keeps the runtime from reaping children.</summary>
    internal ChildExits() => _ = SetAction(ChildSignal, new byte[ActionBytes], _runtimeAction);

    /// <summary>
    /// Stops ignoring SIGCHLD, which a daemon's children inherit, and which discards their own children's exit codes. Call it
    /// before the first use of signals or the console, when the runtime reads the action.
    /// </summary>
    internal static void ResetInheritedAction()
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = BoundCommand.SetSignal(OperatingSystem.IsLinux() ? ChildSignal : BsdChildSignal, 0);
        }
    }

    /// <summary>Waits until a child has exited, and leaves it to be reaped.</summary>
    /// <returns>The child and the signal that killed it, which is 0 after a normal exit; null if there is no child.</returns>
    internal static (int Process, int Signal)? Wait()
    {
        SignalInfo info;
        while (WaitForChild(AnyChild, 0, out info, ExitedWithoutReaping) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
            {
                return null;
            }
        }

        return (info.Child.Process, info.Code == ExitedNormally ? 0 : info.Child.Status);
    }

    /// <summary>Lets the runtime reap again, and notifies it of the exits that it has missed.</summary>
    public void Dispose()
    {
        _ = SetAction(ChildSignal, _runtimeAction, null);
        _ = CommandProcesses.SendSignal(Environment.ProcessId, ChildSignal);
    }

    [DllImport("libc", EntryPoint = "sigaction")]
    private static extern int SetAction(int signal, byte[] action, [Out] byte[]? previous);

    [DllImport("libc", EntryPoint = "waitid", SetLastError = true)]
    private static extern int WaitForChild(int kind, int id, out SignalInfo info, int options);

    /// <summary>The structure <c>siginfo_t</c>.</summary>
    [StructLayout(LayoutKind.Sequential, Size = 128)]
    private readonly record struct SignalInfo(int Signal, int Error, int Code, ChildInfo Child);

    /// <summary>The part of <c>siginfo_t</c> that describes a child. Its last field determines its alignment.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct ChildInfo(int Process, int User, int Status, nint UserTime);
}
