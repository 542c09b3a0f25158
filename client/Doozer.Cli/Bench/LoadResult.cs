namespace Doozer.Cli.Bench;

/// <summary>The measurements of one workload.</summary>
internal sealed record LoadResult
{
    public required string Workload { get; init; }

    public required string Protocol { get; init; }

    public required int Clients { get; init; }

    public required int Connections { get; init; }

    public required double Seconds { get; init; }

    public required long Operations { get; init; }

    public double OperationsPerSecond => Operations / Seconds;

    /// <summary>Milliseconds from sending a request (with a rate, from its due time) to the response.</summary>
    public required Latency Latency { get; init; }

    public required IReadOnlyDictionary<string, long> Errors { get; init; }

    public string? LastError { get; init; }

    /// <summary>Milliseconds from a write until the last of its watches has received it.</summary>
    public Latency? LastWatcher { get; init; }

    /// <summary>The number of changes that the watches received.</summary>
    public long? Events { get; init; }

    /// <summary>Creates a result with the fields that all workloads share.</summary>
    public static LoadResult Create(
        string workload, LoadSettings settings, SessionPool sessions, TimeSpan elapsed, long operations, Recorder recorder) =>
        new()
        {
            Workload = workload,
            Protocol = settings.Protocol.ToString().ToLowerInvariant(),
            Clients = settings.Clients,
            Connections = sessions.Count,
            Seconds = elapsed.TotalSeconds,
            Operations = operations,
            Latency = recorder.Latency,
            Errors = recorder.Errors,
            LastError = recorder.LastError,
        };

    /// <summary>CPU and memory of each server while it was measured.</summary>
    public IReadOnlyList<ProcessUsage> Servers { get; init; } = [];

    /// <summary>CPU and memory of the load generator.</summary>
    public ProcessUsage? Load { get; init; }

    /// <summary>The cores that all other processes on the machine used. A high value reveals a disturbed measurement.</summary>
    public double? OtherCores { get; init; }
}

/// <summary>The resource usage of a process during a measurement.</summary>
/// <param name="Name">The label in the report.</param>
/// <param name="ProcessId">The operating system's process id.</param>
/// <param name="Cores">CPU seconds per second.</param>
/// <param name="MemoryMb">Resident memory at the end, in MiB.</param>
/// <param name="PeakMemoryMb">Peak resident memory since the process started, in MiB.</param>
internal sealed record ProcessUsage(string Name, int ProcessId, double Cores, double MemoryMb, double PeakMemoryMb);
