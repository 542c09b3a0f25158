using System.Diagnostics;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Sessions;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Benchmarks.Scale;

/// <summary>Measures one access token's writes and leases while 64 clients flood the cluster through another token.</summary>
internal sealed class QuotaRun(string uri, DoozerClient administrator, ClusterIdentity identity) : IAsyncDisposable
{
    private const int Flooders = 64;
    private const int Leases = 20;
    private static readonly TimeSpan PhaseTime = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan LeaseTime = TimeSpan.FromSeconds(2);
    private static readonly byte[] Value = new byte[Comparison.ValueSize];

    private readonly List<DoozerClient> _clients = [];

    public static async Task MeasureAsync(ClusterSettings settings, int rounds, CancellationToken cancellationToken)
    {
        // The nodes inherit the variable, and the sessions that wait for them read it.
        var secret = ClusterSecret.Create();
        Environment.SetEnvironmentVariable("DOOZER_SECRET", secret);
        await using var cluster = await MeasuredCluster.StartAsync(settings, cancellationToken);
        var uri = Endpoint.ToUri(cluster.Endpoints);
        await using var administrator = DoozerClient.Connect(uri, new() { SinglePort = true });
        await using var run = new QuotaRun(uri, administrator, ClusterIdentity.FromSecret(secret));
        await run.MeasureAsync(rounds, cancellationToken);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));

    private static async Task<Recorder> WriteAsync(IEnumerable<DoozerClient> clients, string directory, CancellationToken stop)
    {
        var recorder = new Recorder();
        await Task.WhenAll(clients.Select(async (client, number) =>
        {
            while (!stop.IsCancellationRequested)
            {
                var started = Stopwatch.GetTimestamp();
                try
                {
                    await client.SetAsync($"{directory}/{number}", Value, Revision.Clobber, CancellationToken.None);
                    recorder.RecordSuccess(started);
                }
                catch (DoozerException exception)
                {
                    recorder.RecordFailure(exception);
                }
            }
        }));
        return recorder;
    }

    private static async Task<double[]> MeasurePhaseAsync(DoozerClient neighbor, DoozerClient[] flooders)
    {
        var leases = await Task.WhenAll(Enumerable.Range(0, Leases).Select(_ => neighbor.TakeLeaseAsync(LeaseTime)));
        using var stop = new CancellationTokenSource(PhaseTime);
        var flooding = WriteAsync(flooders, "/flood", stop.Token);
        var own = await WriteAsync([neighbor], "/neighbor", stop.Token);
        var flood = await flooding;
        var lost = leases.Count(lease => lease.Lost.IsCancellationRequested);
        await Task.WhenAll(leases.Select(lease => lease.DisposeAsync().AsTask()));
        return [flood.Count / PhaseTime.TotalSeconds, own.Latency.P50, own.Latency.P99, lost + own.Errors.Values.Sum()];
    }

    private static string[] Summarize(string name, List<double[]> rounds)
    {
        var medians = Enumerable.Range(0, 3).Select(column => Samples.MedianOf(rounds.Select(round => round[column])));
        double[] all = [.. medians, rounds.Min(round => round[2]), rounds.Max(round => round[2])];
        return [name, .. all.Select(value => MarkdownTable.Number(value)), $"{rounds.Sum(round => round[3])}"];
    }

    private async Task MeasureAsync(int rounds, CancellationToken cancellationToken)
    {
        var neighbor = (await ConnectAsync("neighbor", "/neighbor/**", 1))[0];
        await administrator.CreateAsync("/ctl/quota/limited", "rate=500\n", cancellationToken);
        (string Name, DoozerClient[] Flooders, List<double[]> Rounds)[] phases =
        [
            ("None", [], []),
            ("Limited to 500 per second", await ConnectAsync("limited", "/flood/**", Flooders), []),
            ("Unlimited", await ConnectAsync("unlimited", "/flood/**", Flooders), []),
        ];

        // This warms up the clients and the nodes.
        await MeasurePhaseAsync(neighbor, [.. phases.SelectMany(phase => phase.Flooders)]);
        for (var round = 0; round < rounds; round++)
        {
            foreach (var phase in phases)
            {
                cancellationToken.ThrowIfCancellationRequested();
                phase.Rounds.Add(await MeasurePhaseAsync(neighbor, phase.Flooders));
            }
        }

        Console.Write(MarkdownTable.Format(
            ["Flood", "Its writes/s", "p50 (ms)", "p99 (ms)", "Lowest p99 (ms)", "Highest p99 (ms)", "Lost leases and writes"],
            phases.Select(phase => Summarize(phase.Name, phase.Rounds))));
    }

    private async Task<DoozerClient[]> ConnectAsync(string name, string writable, int count)
    {
        var token = AccessToken.Create(name, identity);
        await administrator.CreateAsync(AccessEntry.PathOf(name), new AccessEntry(token.Key, [], [writable], false).ToString());
        DoozerClient[] clients =
            [.. Enumerable.Range(0, count).Select(_ => DoozerClient.Connect(uri,
                new() { Identity = new() { Token = $"{token}" } }))];
        _clients.AddRange(clients);
        await Task.WhenAll(clients.Select(client => client.RevisionAsync()));
        return clients;
    }
}
