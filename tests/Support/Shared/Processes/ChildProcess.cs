using System.Diagnostics;

namespace Orleans.Doozer.Testing;

/// <summary>A process that runs in the background of a test or a benchmark. Disposing it kills the process.</summary>
internal sealed class ChildProcess : IDisposable
{
    private string? _logFile;
    private bool _isDisposed;

    /// <summary>Starts a process. The caller reads any streams that it has redirected.</summary>
    public ChildProcess(ProcessStartInfo start)
    {
        Name = Path.GetFileName(start.FileName);
        Process = Process.Start(start) ?? throw new InvalidOperationException($"{start.FileName} did not start");
    }

    public string Name { get; private init; }

    public Process Process { get; }

    public int Id => Process.Id;

    public bool HasExited => Process.HasExited;

    /// <summary>Starts a process whose streams are redirected, and passes on each line that it prints.</summary>
    public static ChildProcess Start(ProcessStartInfo start, Action<Process, string>? output = null, Action<string>? error = null)
    {
        var child = new ChildProcess(start);
        child.Process.OutputDataReceived += (_, line) =>
        {
            if (line.Data is not null)
            {
                output?.Invoke(child.Process, line.Data);
            }
        };
        child.Process.ErrorDataReceived += (_, line) =>
        {
            if (line.Data is not null)
            {
                error?.Invoke(line.Data);
            }
        };
        child.Process.BeginOutputReadLine();
        child.Process.BeginErrorReadLine();
        return child;
    }

    /// <summary>
    /// Starts a process that appends its output to NAME.log in its working directory, at no cost to this process. It needs Unix.
    /// </summary>
    public static ChildProcess StartWithLog(string name, ProcessStartInfo start)
    {
        var logFile = Path.GetFullPath(Path.Combine(start.WorkingDirectory, $"{name}.log"));

        // The shell opens the log and then execs the program, so the process ID is the program's.
        string[] arguments = ["-c", "exec \"$@\" >>\"$0\" 2>&1 </dev/null", logFile, start.FileName, .. start.ArgumentList];
        var shell = new ProcessStartInfo("/bin/sh", arguments) { WorkingDirectory = start.WorkingDirectory };
        shell.Environment.Clear();
        foreach (var (variable, value) in start.Environment)
        {
            shell.Environment[variable] = value;
        }

        return new ChildProcess(shell) { Name = name, _logFile = logFile };
    }

    /// <summary>Starts a command with a log file. It inherits all variables, including a benchmark's credentials.</summary>
    public static ChildProcess StartWithLog(
        string name, string[] command, string directory, IEnumerable<KeyValuePair<string, string>>? variables = null)
    {
        var start = new ProcessStartInfo(command[0], command[1..]) { WorkingDirectory = directory };
        foreach (var (variable, value) in variables ?? [])
        {
            start.Environment[variable] = value;
        }

        return StartWithLog(name, start);
    }

    /// <summary>Sends SIGKILL at once, so the process cannot flush data or notify its peers, and waits for its exit.</summary>
    public void Kill()
    {
        Process.Kill();

        // Without a timeout, this would also wait for the end of the output, which needs a pool thread.
        if (!Process.WaitForExit(TestTimes.Hang))
        {
            throw new TimeoutException($"{Name} did not exit after SIGKILL");
        }
    }

    /// <summary>Sends SIGKILL at once, and waits until the process has exited and all its lines have been passed on.</summary>
    public Task KillAsync()
    {
        Process.Kill();
        return Process.WaitForExitAsync();
    }

    /// <summary>Sends SIGTERM, and waits for the exit.</summary>
    public Task StopAsync()
    {
        Signal("TERM");
        return Process.WaitForExitAsync();
    }

    public void Signal(string name) => Process.Signal(name);

    /// <summary>Polls until a condition holds. If the process exits or the wait times out, the error includes its log.</summary>
    public async Task UntilAsync(Func<bool> holds, string expected, TimeSpan? timeout = null)
    {
        try
        {
            await Wait.UntilAsync(() => HasExited || holds(), expected, timeout);
        }
        catch (TimeoutException error)
        {
            throw new TimeoutException($"{error.Message}:\n{LogTail()}", error);
        }

        if (HasExited)
        {
            throw new InvalidOperationException($"{Name} exited with {Process.ExitCode}:\n{LogTail()}");
        }
    }

    /// <summary>Returns the last lines of the log file for an error message.</summary>
    public string LogTail() => File.Exists(_logFile) ? string.Join('\n', File.ReadLines(_logFile).TakeLast(15)) : "";

    public void Dispose()
    {
        if (!_isDisposed)
        {
            _isDisposed = true;
            Kill();
            Process.Dispose();
        }
    }
}
