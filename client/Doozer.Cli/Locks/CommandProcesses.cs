using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Doozer.Cli.Locks;

/// <summary>Tracks and signals the processes that do a command's work: the command and its descendants.</summary>
internal sealed class CommandProcesses(Process command, Task exited, OrphanReaper? orphans)
{
    private readonly Lock _lock = new();
    private readonly int _command = command.Id;
    private int[] _known = [];

    /// <summary>Lists the remaining processes, and remembers them in case their parents exit.</summary>
    internal int[] Refresh()
    {
        lock (_lock)
        {
            List<int> children = [];
            if (!exited.IsCompleted)
            {
                children.Add(_command);
            }

            children.AddRange(orphans?.List() ?? []);
            _known = [.. children.Union(ProcessTree.Of(children.Concat(_known)))];
            return _known;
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
    private static extern int SendSignal(int process, int signal);
}
