namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>A system in a comparison: one column of its table.</summary>
internal interface ISystem
{
    /// <summary>Gets the column's title.</summary>
    string Name { get; }

    /// <summary>Starts three nodes at once in empty directories, and waits until all of them serve.</summary>
    /// <exception cref="UsageException">The cluster did not start.</exception>
    Task<ICluster> StartAsync(CancellationToken cancellationToken);
}

/// <summary>The running nodes of a system.</summary>
internal interface ICluster : IAsyncDisposable
{
    IReadOnlyList<ChildProcess> Processes { get; }

    /// <summary>Gets the nodes' client addresses.</summary>
    IEnumerable<string> Addresses { get; }

    /// <summary>Gets the time from starting the processes until the first acknowledged write.</summary>
    TimeSpan StartupTime { get; }

    /// <summary>Finds the leader's index in <see cref="Processes"/>.</summary>
    Task<int> FindLeaderAsync(CancellationToken cancellationToken);

    /// <summary>Creates the keys of a key space of the given size.</summary>
    Task FillAsync(int keys, CancellationToken cancellationToken);

    /// <summary>Kills all nodes, and returns the time from restarting them until each has acknowledged a write.</summary>
    Task<TimeSpan> RestartAsync(CancellationToken cancellationToken);

    /// <summary>Gets the program that runs a workload against the given nodes, or null if the system lacks the workload. Every
    /// such program accepts the options of <c>doozer bench</c>.</summary>
    LoadProgram? GetLoadProgram(Workload workload, IEnumerable<int> nodes);
}

internal enum Workload
{
    Write,
    Read,

    /// <summary>Writes from the Go program, which sends each request as soon as it can.</summary>
    PlainWrite,

    /// <summary>Reads from the Go program.</summary>
    PlainRead,
    WatchLatency,
    Lock,
    OrleansWrite,

    /// <summary>Holds idle watches in the background.</summary>
    Hold,

    /// <summary>Writes in the background and reports the longest outage.</summary>
    Gap,
}
