using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Runs child processes of this program, kills and freezes them, and reads their output.</summary>
/// <param name="arguments">The arguments of each process.</param>
/// <param name="read">Receives each output line.</param>
internal sealed class FaultTargets(string[] arguments, Action<Process, string> read) : IDisposable
{
    private readonly List<ChildProcess> _processes = [];
    private readonly List<(Process Process, long Since, long Until)> _troubles = [];

    public int Count => _processes.Count;

    public void Start()
    {
        // This starts the current assembly's executable, regardless of the test host.
        var program = Path.ChangeExtension(typeof(FaultTargets).Assembly.Location, null);
        _processes.Add(ChildProcess.Start(Programs.StartInfo(program, arguments, Path.GetTempPath()), read));
    }

    /// <summary>Kills a process with SIGKILL and starts a replacement.</summary>
    public async Task KillAsync(int index)
    {
        var child = _processes[index];
        await child.KillAsync();
        _troubles.Add((child.Process, Stopwatch.GetTimestamp(), long.MaxValue));
        _processes.RemoveAt(index);
        Start();
    }

    /// <summary>Pauses a process and resumes it later, without notifying it.</summary>
    public async Task FreezeAsync(int index, TimeSpan time, CancellationToken stop)
    {
        var child = _processes[index];
        var since = Stopwatch.GetTimestamp();
        child.Signal("STOP");
        await Task.Delay(time, stop);
        child.Signal("CONT");
        _troubles.Add((child.Process, since, Stopwatch.GetTimestamp()));
    }

    /// <summary>Checks whether a process was dead or frozen at any time in the interval.</summary>
    public bool HadFault(Process process, long? since, long? until) =>
        _troubles.Exists(trouble => trouble.Process == process && trouble.Since <= until && trouble.Until >= since);

    public void Dispose() => _processes.ForEach(child => child.Dispose());
}
