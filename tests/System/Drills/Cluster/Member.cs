using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>A node, silo or client of a drill, across its restarts. A changed setting takes effect at the next start.</summary>
internal sealed class Member(NodePlan plan, string root) : IAsyncDisposable
{
    private readonly List<(long Launched, DoozerdProcess Process)> _processes = [];
    private readonly ConcurrentQueue<DrillEvent> _events = new();

    /// <summary>Occurs for each line of the standard output that is no <see cref="DrillEvent"/>.</summary>
    public event Action<string>? Printed;

    public NodePlan Plan { get; set; } = plan;

    public required string Program { get; set; }

    /// <summary>Gets or sets the arguments that replace those of the plan, for a program that has its own.</summary>
    public IReadOnlyList<string>? Arguments { get; set; }

    /// <summary>Gets or sets the command that executes the program, such as one that enters a network namespace.</summary>
    public IReadOnlyList<string> Wrapper { get; set; } = [];

    /// <summary>Gets the environment variables beside those of the plan.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    /// <summary>Gets or sets the node's report when the cluster last agreed.</summary>
    public StatusReport? Status { get; set; }

    public Role Role => Plan.Role;

    /// <summary>Gets whether the member is in Orleans' membership table, as doozerd is too.</summary>
    public bool IsSilo => Role is Role.Storage or Role.Routing;

    public ServerAddress Address => new(Plan.Host, Plan.Port);

    /// <summary>Gets the latest process.</summary>
    public DoozerdProcess Process => _processes[^1].Process;

    /// <summary>Gets the time of the latest start.</summary>
    public long Launched => _processes[^1].Launched;

    /// <summary>Gets the time of the latest wipe, or 0.</summary>
    public long Wiped { get; private set; }

    /// <summary>Gets whether the drill has stopped the member, or has not started it yet.</summary>
    public bool IsStopped { get; private set; } = true;

    public bool IsRunning => !IsStopped && Process.IsRunning;

    /// <summary>Gets whether the process has exited without being told to.</summary>
    public bool HasExited => !IsStopped && !Process.IsRunning;

    /// <summary>Gets the events of all its processes in order. Each enumeration includes those that have arrived since.</summary>
    public IEnumerable<DrillEvent> AllEvents => _events;

    public override string ToString() => Plan.Name;

    public void LimitHeap(int mebibytes) => Variables["DOTNET_GCHeapHardLimit"] = $"{(long)mebibytes << 20:X}";

    public void Start()
    {
        var process = new DoozerdProcess(Plan.Host, Plan.Port, Arguments ?? NodeCommand.ArgumentsOf(Plan))
        {
            Program = Program,
            Wrapper = Wrapper,
            WorkingDirectory = root,
            LogFile = $"{Plan.Home}.log",
            Output = Read,
        };
        process.Environment.Clear();
        foreach (var (name, value) in ListVariables())
        {
            process.Environment[name] = value;
        }

        _processes.Add((Stopwatch.GetTimestamp(), process));
        process.Start();
        IsStopped = false;
    }

    public Task StartAsync()
    {
        Start();
        return WaitAsync();
    }

    /// <summary>Waits until the process serves.</summary>
    public Task WaitAsync() => Process.WaitAsync();

    public Task KillAsync()
    {
        IsStopped = true;
        return Process.KillAsync();
    }

    /// <summary>Sends SIGTERM, and returns the exit code.</summary>
    public Task<int> StopAsync(TimeSpan? limit = null)
    {
        Process.Signal("TERM");
        return EndAsync(limit);
    }

    /// <summary>Waits for an exit that the drill has caused, and returns its code.</summary>
    public async Task<int> EndAsync(TimeSpan? limit = null)
    {
        await Wait.UntilAsync(() => !Process.IsRunning, $"{this} exits", limit);
        IsStopped = true;
        return await Process.EndAsync();
    }

    /// <summary>Deletes the data of a stopped member.</summary>
    public void Wipe()
    {
        // The node may have been killed before it created its directory.
        Directory.CreateDirectory(Plan.Home).Delete(recursive: true);
        Directory.CreateDirectory(Plan.Home);
        Wiped = Stopwatch.GetTimestamp();
    }

    /// <summary>Returns the logs of the processes that were started since a time.</summary>
    public string LogSince(long since) =>
        string.Concat(_processes.Where(each => each.Launched >= since).Select(each => each.Process.Log));

    public IEnumerable<DrillEvent> Events(DrillEventKind kind, long since = 0) =>
        _events.Where(happened => happened.Kind == kind && happened.Time >= since);

    /// <summary>Returns the variables of the member's process, which an operator on its host exports too.</summary>
    public Dictionary<string, string> ListVariables() => new(NodeCommand.VariablesOf(Plan).Concat(Variables));

    /// <summary>Runs an operator's program on the member's host, and returns its output. It must succeed.</summary>
    public async Task<string> RunAsync(string program, string[] arguments, string? uri = null, int seconds = 60) =>
        (await RunForResultAsync(program, arguments, uri, seconds)).Output;

    /// <summary>Does the same as <see cref="RunAsync"/>, and returns both streams.</summary>
    public async Task<ProgramResult> RunForResultAsync(string program, string[] arguments, string? uri = null, int seconds = 60)
    {
        var settings = ListVariables().Where(variable => variable.Key.Contains("Doozer", StringComparison.OrdinalIgnoreCase));
        var result = await Programs.RunAsync(
            program, arguments, uri: uri, environment: settings.ToDictionary(), seconds: seconds);
        Require.That(result.ExitCode == 0, $"{Path.GetFileName(program)} {string.Join(' ', arguments)} failed: {result}");
        return result;
    }

    public string? FindCrash()
    {
        var log = LogSince(0).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        if (Array.Find(log, line => line.Contains(nameof(OutOfMemoryException), StringComparison.Ordinal)) is { } line)
        {
            return $"{this} ran out of memory: {line}";
        }

        return HasExited ? $"{this} exited with {Process.Process.ExitCode}: {log.LastOrDefault()}" : null;
    }

    // Every process is killed even if the log of one fails its check.
    public async ValueTask DisposeAsync() => await Task.WhenAll(_processes.Select(each => each.Process.DisposeAsync().AsTask()));

    private void Read(string line)
    {
        File.AppendAllLines($"{Plan.Home}.output.log", [line]);

        // A kill can truncate the last line.
        if (line is ['{', .., '}'])
        {
            _events.Enqueue(JsonSerializer.Deserialize<DrillEvent>(line)!);
        }
        else
        {
            Printed?.Invoke(line);
        }
    }
}
