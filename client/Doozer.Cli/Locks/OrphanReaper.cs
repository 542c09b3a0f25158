using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Doozer.Cli.Locks;

/// <summary>
/// Makes this process the parent of its commands' orphans on Linux. They could not be found otherwise, because Ctrl-C
/// terminates a shell before doozer can list its children. A separate process group would take the terminal from the command.
/// </summary>
internal sealed class OrphanReaper : IDisposable
{
    private const int SetChildSubreaper = 36;
    private const int NoHang = 1;

    private readonly Lock _lock = new();
    private readonly PosixSignalRegistration _childExited;

    // These processes preceded the current command, like a daemon that an earlier run of a job has left behind.
    private HashSet<ProcessIdentity?> _unrelated = [];
    private int _command;

    [SupportedOSPlatform("linux")]
    private OrphanReaper() => _childExited = PosixSignalRegistration.Create(PosixSignal.SIGCHLD, _ => Reap());

    /// <summary>Starts adopting orphans, or returns null if the system cannot adopt or list them.</summary>
    internal static OrphanReaper? TryCreate()
    {
        if (OperatingSystem.IsLinux()
            && File.Exists($"/proc/self/task/{Environment.ProcessId}/children")
            && BoundCommand.SetProcess(SetChildSubreaper, 1, 0, 0, 0) == 0)
        {
            return new();
        }

        return null;
    }

    /// <summary>Starts a command. The runtime reaps it, to learn its exit code.</summary>
    internal Process Start(ProcessStartInfo start)
    {
        lock (_lock)
        {
            _unrelated =
                [.. ProcessTree.Of(Environment.ProcessId).Select(ProcessTree.Identify).Where(known => known is not null)];
            Process process = Process.Start(start)!;
            _command = process.Id;
            return process;
        }
    }

    /// <summary>
    /// Lists the current command's orphans. It includes those that have just exited, because their children may not be listed
    /// yet. After the command's exit, an empty list therefore proves that no descendant remains.
    /// </summary>
    internal int[] List()
    {
        lock (_lock)
        {
            Reap();
            return [.. ListAdopted().Where(orphan => !_unrelated.Contains(ProcessTree.Identify(orphan)))];
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _childExited.Dispose();

    private IEnumerable<int> ListAdopted() => ProcessTree.ReadChildren(Environment.ProcessId).Where(child => child != _command);

    private void Reap()
    {
        lock (_lock)
        {
            foreach (int orphan in ListAdopted())
            {
                _ = WaitForProcess(orphan, 0, NoHang);
            }
        }
    }

    [DllImport("libc", EntryPoint = "waitpid")]
    private static extern int WaitForProcess(int process, nint status, int options);
}
