using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>Runs child processes of this program, kills and freezes them, and reads their output.</summary>
/// <param name="arguments">The arguments of each process.</param>
/// <param name="read">Receives each output line.</param>
internal sealed class FaultTargets(string[] arguments, Action<Process, string> read) : IDisposable
{
    private readonly List<Process> _processes = [];
    private readonly List<(Process Process, long Since, long Until)> _troubles = [];

    public int Count => _processes.Count;

    public void Start()
    {
        // This starts the current assembly's executable, regardless of the test host.
        var process = Programs.Start(Path.ChangeExtension(typeof(FaultTargets).Assembly.Location, null), arguments, Path.GetTempPath());
        process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is not null)
            {
                read(process, line.Data);
            }
        };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        _processes.Add(process);
    }

    /// <summary>Kills a process with SIGKILL and starts a replacement.</summary>
    public async Task KillAsync(int index)
    {
        var process = _processes[index];
        process.Kill();
        await process.WaitForExitAsync();
        _troubles.Add((process, Stopwatch.GetTimestamp(), long.MaxValue));
        _processes.RemoveAt(index);
        Start();
    }

    /// <summary>Pauses a process and resumes it later, without notifying it.</summary>
    public async Task FreezeAsync(int index, TimeSpan time, CancellationToken stop)
    {
        var process = _processes[index];
        var since = Stopwatch.GetTimestamp();
        await SignalAsync(process, "STOP");
        await Task.Delay(time, stop);
        await SignalAsync(process, "CONT");
        _troubles.Add((process, since, Stopwatch.GetTimestamp()));
    }

    /// <summary>Checks whether a process was dead or frozen at any time in the interval.</summary>
    public bool HadFault(Process process, long? since, long? until) =>
        _troubles.Exists(trouble => trouble.Process == process && trouble.Since <= until && trouble.Until >= since);

    public void Dispose() => _processes.ForEach(process =>
    {
        process.Kill();
        process.Dispose();
    });

    private static async Task SignalAsync(Process process, string name)
    {
        using var kill = Process.Start("kill", [$"-{name}", $"{process.Id}"]);
        await kill.WaitForExitAsync();
    }
}
