using System.Diagnostics;

namespace Orleans.Doozer.Benchmarks.Servers;

/// <summary>A server process whose output goes to a file. It can be stopped, frozen and killed.</summary>
internal sealed class ServerProcess : IDisposable
{
    private readonly Process _process;

    /// <summary>Starts the process. <paramref name="command"/> is the program and its arguments.</summary>
    public ServerProcess(
        string name, string[] command, string directory, IEnumerable<KeyValuePair<string, string>>? variables = null)
    {
        Name = name;
        LogFile = Path.Combine(directory, $"{name}.log");

        // The shell opens the log and then execs the program, so the process ID is the program's.
        var start = new ProcessStartInfo("/bin/sh") { WorkingDirectory = directory };
        string[] all = ["-c", "exec \"$0\" \"$@\" >>\"$BENCHMARK_LOG\" 2>&1 </dev/null", .. command];
        foreach (var argument in all)
        {
            start.ArgumentList.Add(argument);
        }

        foreach (var (variable, value) in variables ?? [])
        {
            start.Environment[variable] = value;
        }

        start.Environment["BENCHMARK_LOG"] = LogFile;
        _process = Process.Start(start) ?? throw new InvalidOperationException($"{command[0]} did not start");
    }

    public string Name { get; }

    public int Id => _process.Id;

    public string LogFile { get; }

    public bool HasExited => _process.HasExited;

    /// <summary>Kills the process with SIGKILL, so it cannot flush data or notify its peers.</summary>
    public void Kill()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            _process.WaitForExit();
        }
    }

    /// <summary>Sends a signal by its name.</summary>
    public void Signal(string name)
    {
        using var kill = Process.Start("kill", [$"-{name}", $"{Id}"]);
        kill.WaitForExit();
    }

    /// <summary>Returns the last lines of the log for an error message.</summary>
    public string LogTail() => File.Exists(LogFile) ? string.Join('\n', File.ReadLines(LogFile).TakeLast(10)) : "";

    public void Dispose()
    {
        Kill();
        _process.Dispose();
    }
}
