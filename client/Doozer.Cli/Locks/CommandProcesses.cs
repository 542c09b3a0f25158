using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Doozer.Cli.Locks;

/// <summary>Tracks and signals the processes that do a command's work: the command and its descendants.</summary>
internal sealed class CommandProcesses(
    Process command, Task exited, OrphanReaper? orphans, Func<int, ProcessIdentity?> identify, TimeProvider time)
{
    // A command that outlives SIGHUP by this long took it for a reload.
    private static readonly TimeSpan HangUpWindow = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly int _command = command.Id;
    private ProcessIdentity[] _known = [];
    private long? _hangUpAt;

    /// <summary>Lists the remaining processes. Unless orphans are adopted, it remembers them in case their parents exit.</summary>
    internal int[] Refresh()
    {
        lock (_lock)
        {
            int[] remaining = Find();
            if (orphans is null)
            {
                _known = [.. remaining.Select(identify).OfType<ProcessIdentity>()];
            }

            return remaining;
        }
    }

    /// <summary>Records a SIGHUP, which may end the command.</summary>
    internal void RecordHangUp()
    {
        lock (_lock)
        {
            Refresh();
            _hangUpAt = time.GetTimestamp();
        }
    }

    /// <summary>Determines whether a SIGHUP is recent enough to explain the command's exit.</summary>
    internal bool HasRecentHangUp()
    {
        lock (_lock)
        {
            return _hangUpAt is { } received && time.GetElapsedTime(received) <= HangUpWindow;
        }
    }

    /// <summary>Sends a signal to the command alone.</summary>
    internal void SignalCommand(int signal) => Send(_command, signal);

    /// <summary>Sends a signal to all remaining processes, and returns whether there were any.</summary>
    internal bool SignalAll(int signal)
    {
        int[] remaining = Refresh();
        Array.ForEach(remaining, process => Send(process, signal));
        return remaining.Length > 0;
    }

    private int[] Find()
    {
        List<int> children = [];
        if (!exited.IsCompleted)
        {
            children.Add(_command);
        }

        children.AddRange(orphans?.List() ?? []);
        IEnumerable<int> known = _known.Where(process => identify(process.Id) == process).Select(process => process.Id);
        return [.. children.Union(ProcessTree.Of([.. children, .. known]))];
    }

    private void Send(int process, int signal)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = SendSignal(process, signal);
        }
        else if (!command.HasExited)
        {
            command.Kill(entireProcessTree: true);
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    internal static extern int SendSignal(int process, int signal);
}
