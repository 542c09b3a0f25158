using System.Diagnostics;
using System.Net;
using System.Text;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Testing;

/// <summary>A doozerd process that can be killed and restarted on the same data directory.</summary>
internal sealed class DoozerdProcess(string host, int port, IReadOnlyList<string> arguments) : IAsyncDisposable
{
    private readonly StringBuilder _log = new();
    private ChildProcess? _process;
    private TaskCompletionSource<long> _serves = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public DoozerdProcess(int port, int? attach, string data)
        : this("127.0.0.1", port, [
            "-l", $"127.0.0.1:{port}", "-w", "false", "-d", data, .. attach is null ? Array.Empty<string>() : ["-a", $"127.0.0.1:{attach}"]])
    {
    }

    public int Port => port;

    public ServerAddress Address => new(host, port);

    /// <summary>Gets the executable to run.</summary>
    public string Program { get; init; } = Programs.Doozerd;

    /// <summary>Gets a wrapper command, such as one that enters a network namespace and then executes the program.</summary>
    public IReadOnlyList<string> Wrapper { get; init; } = [];

    public string WorkingDirectory { get; init; } = Path.GetTempPath();

    /// <summary>Gets an optional file to which the log is also appended.</summary>
    public string? LogFile { get; init; }

    /// <summary>Gets an optional receiver of each line of the standard output.</summary>
    public Action<string>? Output { get; init; }

    /// <summary>Gets the timestamp at which the running process began to serve, or null during its startup.</summary>
    public long? ServingSince => _serves.Task.IsCompleted ? _serves.Task.Result : null;

    /// <summary>The running process.</summary>
    public Process Process => _process?.Process ?? throw new InvalidOperationException($"doozerd at {Address} was not started");

    /// <summary>Gets the environment variables. Test networks are trusted, so insecure mode is the default.</summary>
    public Dictionary<string, string> Environment { get; } = new() { ["DOOZER_INSECURE"] = "true" };

    /// <summary>Parts of the names of types that the test sends although the node cannot read them.</summary>
    public List<string> SkippedTypes { get; } = [];

    public bool IsRunning => _process is { HasExited: false };

    public string Uri => $"doozer:?ca={host}:{port}";

    /// <summary>Returns the exit code after the process has exited and all its output is in <see cref="Log"/>.</summary>
    public async Task<int> EndAsync()
    {
        await Process.WaitForExitAsync().WaitAsync(TestTimes.Hang);
        return Process.ExitCode;
    }

    public string Log
    {
        get
        {
            lock (_log)
            {
                return _log.ToString();
            }
        }
    }

    /// <summary>Starts the process without waiting for it.</summary>
    public void Start()
    {
        var serves = _serves = new(TaskCreationOptions.RunContinuationsAsynchronously);
        string[] command = [.. Wrapper, Program, .. arguments];
        Keep($"--- started: {string.Join(' ', command)}");
        var start = Programs.StartInfo(command[0], command[1..], WorkingDirectory, environment: Environment);

        // The temporary directory may be volatile. Released programs, which lack this setting, run only on loopback.
        if (!IPAddress.TryParse(host, out var address) || !IPAddress.IsLoopback(address))
        {
            start.Environment.TryAdd("DOOZER_TEMPORARY", "true");
        }

        _process = ChildProcess.Start(start, (_, line) => Output?.Invoke(line), line =>
        {
            Note(line);
            if (line.Contains("serves on", StringComparison.Ordinal))
            {
                serves.TrySetResult(Stopwatch.GetTimestamp());
            }
        });
    }

    /// <summary>Starts the process and waits until it serves clients.</summary>
    public Task StartAsync()
    {
        Start();
        return WaitAsync();
    }

    /// <summary>Waits until the node serves clients.</summary>
    public async Task WaitAsync()
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var process = Process;
        var ended = process.WaitForExitAsync(timeout.Token);
        if (await Task.WhenAny(_serves.Task, ended) == ended)
        {
            var failure = process.HasExited ? $"exited with {process.ExitCode}" : "timed out";
            throw new TimeoutException($"doozerd at {Address} {failure} during startup:\n{Log}");
        }

        await timeout.CancelAsync();
    }

    /// <summary>Kills the process as kill -9 does, without flushing or notifying peers.</summary>
    public Task KillAsync() => _process!.KillAsync();

    /// <summary>Stops the process with SIGTERM.</summary>
    /// <returns>The exit code.</returns>
    public async Task<int> StopAsync()
    {
        Signal("TERM");
        return await EndAsync();
    }

    /// <summary>Sends a signal.</summary>
    public void Signal(string name) => Process.Signal(name);

    public async ValueTask DisposeAsync()
    {
        if (IsRunning)
        {
            await KillAsync();
        }

        _process?.Dispose();
        NativeCode.RequireComplete(Log, SkippedTypes);
    }

    private void Note(string line)
    {
        lock (_log)
        {
            _log.AppendLine(line);
            Keep(line);
        }
    }

    private void Keep(string line)
    {
        if (LogFile is not null)
        {
            File.AppendAllText(LogFile, line + System.Environment.NewLine);
        }
    }
}
