using System.Collections.Concurrent;
using System.Diagnostics;

namespace Doozer.Demo;

/// <summary>A program that the demo starts, kills and restarts.</summary>
internal sealed class ChildProcess(string program, string workingDirectory, string[] arguments) : IDisposable
{
    private const int RetainedLines = 200;

    private readonly ConcurrentQueue<string> _log = new();
    private Process? _process;

    public bool IsStarted => _process is not null;

    public void Start()
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = workingDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        _log.Clear();
        _process = Process.Start(start)!;
        _process.OutputDataReceived += (_, line) => Retain(line.Data);
        _process.ErrorDataReceived += (_, line) => Retain(line.Data);
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public bool HasLogged(string text) => _log.Any(line => line.Contains(text, StringComparison.Ordinal));

    /// <summary>Fails with the program's output if it has exited without being killed.</summary>
    public void ThrowIfExited()
    {
        if (_process is { HasExited: true })
        {
            _process.WaitForExit();
            throw new DemoException($"{program} exited with code {_process.ExitCode}:\n{string.Join('\n', _log)}");
        }
    }

    /// <summary>Terminates the process without a shutdown, as <c>kill -9</c> does.</summary>
    public void Kill()
    {
        _process?.Kill();
        _process?.WaitForExit();
        _process?.Dispose();
        _process = null;
    }

    public void Dispose() => Kill();

    private void Retain(string? line)
    {
        _log.Enqueue(line ?? "");
        if (_log.Count > RetainedLines)
        {
            _log.TryDequeue(out _);
        }
    }
}
