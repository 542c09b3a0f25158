using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>One build of doozerd. The native <c>doozer bench</c> generates most loads, and this program the rest.</summary>
internal sealed class DoozerSystem(string name, ClusterSettings settings, string doozer, string? peerLoad) : ISystem
{
    public string Name => name;

    public async Task<ICluster> StartAsync(CancellationToken cancellationToken)
    {
        var cluster = new Cluster(await MeasuredCluster.StartAsync(settings, cancellationToken), doozer, peerLoad);
        try
        {
            await cluster.FillAsync(Round.Keys, cancellationToken);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    private sealed class Cluster(MeasuredCluster cluster, string doozer, string? peerLoad) : ICluster
    {
        public IReadOnlyList<ChildProcess> Processes => cluster.Processes;

        public IEnumerable<string> Addresses => cluster.Endpoints.Select(endpoint => $"{endpoint}");

        public TimeSpan StartupTime => cluster.StartupTime;

        public Task<int> FindLeaderAsync(CancellationToken cancellationToken) => cluster.FindLeaderAsync(cancellationToken);

        public Task FillAsync(int keys, CancellationToken cancellationToken) =>
            GetLoadProgram(Workload.Write, Enumerable.Range(0, Processes.Count))
                .With("--sequential-keys", "--total", keys, "--key-space-size", keys, "--val-size", Comparison.ValueSize)
                .With("--clients", Round.FillClients, "--conns", Processes.Count, "--warm-up", TimeSpan.Zero)
                .RunAsync(cancellationToken);

        public Task<TimeSpan> RestartAsync(CancellationToken cancellationToken) => cluster.RestartAllAsync(cancellationToken);

        public LoadProgram GetLoadProgram(Workload workload, IEnumerable<int> nodes)
        {
            var endpoints = nodes.Select(node => cluster.Endpoints[node]).ToList();
            var bench = new LoadProgram(doozer, "-a", Sessions.Endpoint.ToUri(endpoints), "bench");
            return workload switch
            {
                Workload.Write => bench.With("put"),
                Workload.Read => bench.With("range"),
                Workload.PlainWrite => Plain("put"),
                Workload.PlainRead => Plain("range"),
                Workload.WatchLatency => bench.With("watch-latency"),
                Workload.Lock => Self("lock", "port"),
                Workload.OrleansWrite => Self("put", "orleans"),
                Workload.Hold => Self("hold", "orleans"),
                Workload.Gap => Self("gap", "tcp"),
                _ => throw new ArgumentOutOfRangeException(nameof(workload)),
            };

            LoadProgram Plain(string command) => new(peerLoad!, "doozer", command, "--endpoints", string.Join(',', endpoints));

            LoadProgram Self(string command, string protocol) =>
                LoadProgram.Self.With(command, "--protocol", protocol, "--endpoints", string.Join(',', endpoints));
        }

        public ValueTask DisposeAsync() => cluster.DisposeAsync();
    }
}
