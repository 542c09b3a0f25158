using System.Diagnostics;
using System.Globalization;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>A system that Doozer is compared with. The Go program in the folder Peers generates its load.</summary>
internal abstract class PeerSystem(string name, PeerSettings settings) : ISystem
{
    /// <summary>A node's other ports are its client port plus multiples of this offset.</summary>
    protected const int PortOffset = 10_000;

    private const int Nodes = 3;

    public string Name => name;

    protected Network Network => settings.Network;

    public async Task<ICluster> StartAsync(CancellationToken cancellationToken)
    {
        var home = Directory.CreateDirectory(Path.Combine(settings.Root, $"{name}-{Guid.NewGuid():N}")).FullName;
        var ports = TestPorts.Take(Nodes, PortOffset, 2 * PortOffset);
        var commands = Enumerable.Range(0, Nodes).Select(node => Network.On(node, Prepare(node, ports, home))).ToList();
        var cluster = new Cluster(
            new LoadProgram(settings.PeerLoad, name),
            [.. ports.Select((port, node) => $"{Network.HostOf(node)}:{port}")],
            home,
            node => ChildProcess.StartWithLog($"{name}-{node}", commands[node], home, settings.Variables));
        try
        {
            cluster.StartupTime = await cluster.StartNodesAsync(awaitedNodes: 1, cancellationToken);
            await cluster.FillAsync(Round.Keys, cancellationToken);
            return cluster;
        }
        catch (Exception exception)
        {
            var log = cluster.Nodes.FirstOrDefault()?.LogTail();
            await cluster.DisposeAsync();
            if (exception is UsageException)
            {
                throw new UsageException($"{name} did not start: {exception.Message}\n{log}");
            }

            throw;
        }
    }

    /// <summary>Writes a node's configuration below <paramref name="home"/> and returns its program and arguments.</summary>
    protected abstract string[] Prepare(int node, int[] clientPorts, string home);

    private sealed class Cluster(LoadProgram peerLoad, string[] endpoints, string home, Func<int, ChildProcess> start) : ICluster
    {
        public List<ChildProcess> Nodes { get; } = [];

        public IReadOnlyList<ChildProcess> Processes => Nodes;

        public IEnumerable<string> Addresses => endpoints;

        public TimeSpan StartupTime { get; set; }

        public async Task<int> FindLeaderAsync(CancellationToken cancellationToken)
        {
            var program = GetProgram("leader", Enumerable.Range(0, endpoints.Length)).With("--conns", endpoints.Length);
            return int.Parse(await program.RunAsync(cancellationToken), CultureInfo.InvariantCulture);
        }

        /// <summary>Starts all nodes, and returns the time until the first few have each acknowledged a write.</summary>
        public async Task<TimeSpan> StartNodesAsync(int awaitedNodes, CancellationToken cancellationToken)
        {
            var started = Stopwatch.GetTimestamp();
            Nodes.AddRange(Enumerable.Range(0, endpoints.Length).Select(start));
            for (var node = 0; node < awaitedNodes; node++)
            {
                await GetProgram("first-write", [node]).RunAsync(cancellationToken);
            }

            return Stopwatch.GetElapsedTime(started);
        }

        public async Task FillAsync(int keys, CancellationToken cancellationToken) =>
            await GetProgram("fill", [await FindLeaderAsync(cancellationToken)])
                .With("--key-space-size", keys, "--val-size", Comparison.ValueSize, "--clients", Round.FillClients)
                .RunAsync(cancellationToken);

        public Task<TimeSpan> RestartAsync(CancellationToken cancellationToken)
        {
            Nodes.ForEach(process => process.Dispose());
            Nodes.Clear();
            return StartNodesAsync(endpoints.Length, cancellationToken);
        }

        public LoadProgram? GetLoadProgram(Workload workload, IEnumerable<int> nodes) => workload switch
        {
            Workload.Write or Workload.PlainWrite => GetProgram("put", nodes),
            Workload.Read or Workload.PlainRead => GetProgram("range", nodes),
            Workload.WatchLatency => GetProgram("watch-latency", nodes),
            Workload.Lock => GetProgram("lock", nodes),
            Workload.Gap => GetProgram("gap", nodes),
            _ => null,
        };

        public LoadProgram GetProgram(string workload, IEnumerable<int> nodes) =>
            peerLoad.With(workload, "--endpoints", string.Join(',', nodes.Select(node => endpoints[node])));

        public ValueTask DisposeAsync()
        {
            Nodes.ForEach(process => process.Dispose());
            Directory.Delete(home, recursive: true);
            return ValueTask.CompletedTask;
        }
    }
}

/// <summary>Specifies how to run a peer.</summary>
/// <param name="PeerLoad">The compiled load generator.</param>
/// <param name="Root">The directory for the nodes' data.</param>
/// <param name="Variables">Additional environment variables of the nodes.</param>
/// <param name="Network">The network of the nodes.</param>
internal sealed record PeerSettings(string PeerLoad, string Root, IReadOnlyDictionary<string, string> Variables, Network Network);
