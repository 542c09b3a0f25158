using System.Diagnostics;
using System.Net.Sockets;
using Orleans.Doozer.Benchmarks.Sessions;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Benchmarks.Servers;

/// <summary>Specifies the doozerd cluster to start.</summary>
/// <param name="Doozerd">The executable.</param>
/// <param name="Root">The directory for the nodes' data.</param>
internal sealed record ClusterSettings(string Doozerd, string Root)
{
    /// <summary>Gets the number of nodes, all of which are voters.</summary>
    public int Nodes { get; init; } = 3;

    /// <summary>Gets the address of the first node's web UI, or null for a free port.</summary>
    public string? Web { get; init; }

    /// <summary>Gets the network. Only loopback has room for more than three nodes.</summary>
    public Network Network { get; init; } = Network.Loopback;

    /// <summary>Gets additional options of each node.</summary>
    public IReadOnlyList<string> Options { get; init; } = [];

    /// <summary>Gets additional environment variables of each node.</summary>
    public IReadOnlyDictionary<string, string>? Variables { get; init; }
}

/// <summary>A cluster of doozerd voters on this machine, each with its own data directory.</summary>
/// <remarks>Unlike <see cref="DoozerdCluster"/>, it reads no output, and times each start until the first write.</remarks>
internal sealed class MeasuredCluster : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(10);
    private readonly ClusterSettings _settings;
    private readonly List<ChildProcess> _processes = [];
    private readonly List<Endpoint> _endpoints;

    private MeasuredCluster(ClusterSettings settings)
    {
        _settings = settings;
        Home = Directory.CreateDirectory(Path.Combine(settings.Root, $"doozerd-{Guid.NewGuid():N}")).FullName;
        _endpoints = FindEndpoints(settings.Nodes);
    }

    public IReadOnlyList<ChildProcess> Processes => _processes;

    public IReadOnlyList<Endpoint> Endpoints => _endpoints;

    /// <summary>Gets the directory with the nodes' data and logs, which is deleted with the cluster.</summary>
    public string Home { get; }

    /// <summary>Gets the time from starting the processes until the first acknowledged write.</summary>
    public TimeSpan StartupTime { get; private set; }

    /// <summary>Starts all nodes at once with the same node list, and waits until all vote.</summary>
    /// <exception cref="UsageException">The nodes did not start.</exception>
    public static async Task<MeasuredCluster> StartAsync(ClusterSettings settings, CancellationToken cancellationToken)
    {
        var cluster = new MeasuredCluster(settings);
        try
        {
            var started = Stopwatch.GetTimestamp();
            for (var i = 0; i < settings.Nodes; i++)
            {
                cluster._processes.Add(cluster.Start(i));
            }

            await cluster.WaitForWriteAsync(0, cancellationToken);
            cluster.StartupTime = Stopwatch.GetElapsedTime(started);
            for (var i = 0; i < settings.Nodes; i++)
            {
                await cluster.WaitAsync(i, status => status.Votes && status.Leader.Length > 0, cancellationToken);
            }

            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Waits for a leader and returns its index.</summary>
    public async Task<int> FindLeaderAsync(CancellationToken cancellationToken)
    {
        var statuses = new StatusReport[Endpoints.Count];
        for (var node = 0; node < statuses.Length; node++)
        {
            await WaitAsync(node, status => (statuses[node] = status).Leader.Length > 0, cancellationToken);
        }

        return StatusPoller.FindLeader(statuses);
    }

    /// <summary>Restarts a node that has exited.</summary>
    public void Restart(int node)
    {
        _processes[node].Dispose();
        _processes[node] = Start(node);
    }

    /// <summary>Kills all nodes, and returns the time from restarting them until each has acknowledged a write.</summary>
    /// <exception cref="UsageException">A node did not start.</exception>
    public async Task<TimeSpan> RestartAllAsync(CancellationToken cancellationToken)
    {
        var nodes = Enumerable.Range(0, _processes.Count).ToList();
        _processes.ForEach(process => process.Kill());
        var started = Stopwatch.GetTimestamp();
        nodes.ForEach(Restart);
        foreach (var node in nodes)
        {
            await WaitForWriteAsync(node, cancellationToken);
        }

        return Stopwatch.GetElapsedTime(started);
    }

    /// <summary>Starts an additional node that joins the cluster.</summary>
    public void Add()
    {
        _endpoints.AddRange(FindEndpoints(1));
        _processes.Add(Start(_processes.Count));
    }

    /// <summary>Waits until a node's status report satisfies a condition.</summary>
    /// <exception cref="UsageException">The node has exited, or a minute has passed.</exception>
    public Task WaitAsync(int node, Func<StatusReport, bool> holds, CancellationToken cancellationToken) =>
        PollAsync(node, async session => holds(await session.StatusAsync()), cancellationToken);

    public ValueTask DisposeAsync()
    {
        _processes.ForEach(process => process.Dispose());
        Directory.Delete(Home, recursive: true);
        return ValueTask.CompletedTask;
    }

    private List<Endpoint> FindEndpoints(int count) =>
        [.. TestPorts.TakeForDoozerd(count).Select((port, node) => new Endpoint(_settings.Network.HostOf(node), port))];

    private ChildProcess Start(int node)
    {
        // By default, a node has a web UI with metrics, whose memory and CPU time must count.
        var web = node == 0 && _settings.Web is { } given ? given : $"127.0.0.1:{TestPorts.Take()}";

        // A node on loopback needs no such option, and may be a released program, which lacks it.
        string[] temporary = Endpoints[node].Host.StartsWith("127.", StringComparison.Ordinal) ? [] : ["--temporary"];
        string[] command =
        [
            _settings.Doozerd, "-l", $"{Endpoints[node]}", "-w", web, .. temporary,
            "-d", Path.Combine(Home, $"n{node}"), "-a", string.Join(',', Endpoints.Take(_settings.Nodes)), .. _settings.Options,
        ];
        return ChildProcess.StartWithLog($"doozerd-{node}", _settings.Network.On(node, command), Home, _settings.Variables);
    }

    private Task WaitForWriteAsync(int node, CancellationToken cancellationToken) =>
        PollAsync(node, async session => await session.PutAsync("/started", ReadOnlyMemory<byte>.Empty) > 0, cancellationToken);

    private async Task PollAsync(int node, Func<TcpSession, Task<bool>> probeAsync, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(MaxWait);
        while (!await TryAsync(node, probeAsync, timeout.Token))
        {
            var process = _processes[node];
            if (process.HasExited || timeout.IsCancellationRequested)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var state = process.HasExited ? "has exited" : "is not ready after a minute";
                throw new UsageException($"{process.Name} {state}: {process.LogTail()}");
            }

            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    private async Task<bool> TryAsync(int node, Func<TcpSession, Task<bool>> probeAsync, CancellationToken cancellationToken)
    {
        try
        {
            await using var session = await TcpSession.OpenAsync(Endpoints[node].Address, cancellationToken);
            return await probeAsync(session).WaitAsync(cancellationToken);
        }
        catch (Exception exception) when (exception is SocketException or ConnectionLostException or ServerErrorException or OperationCanceledException)
        {
            // The node is not up yet. The caller enforces the timeout.
            return false;
        }
    }
}
