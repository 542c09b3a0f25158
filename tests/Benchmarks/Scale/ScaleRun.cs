using System.Diagnostics;
using System.Globalization;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Load;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Sessions;

namespace Orleans.Doozer.Benchmarks.Scale;

/// <summary>Runs each measurement of <c>scale</c> on fresh nodes and prints its result immediately.</summary>
internal sealed class ScaleRun(ClusterSettings settings, TimeSpan warmUp, TimeSpan duration)
{
    private const string ClusterName = "local";
    private const int Clients = 256;
    private const int FewKeys = 1000;
    private const int ManyKeys = 1_000_000;
    private const int Leases = 100_000;
    private const int EndingLeases = 10_000;
    private const int RateBesideEnds = 1000;
    private static readonly int[] Voters = [1, 3, 5, 7];

    // Large values use fewer clients, because a node allows only 64 MiB in flight.
    private static readonly (int Bytes, int Clients, int Keys)[] Values =
        [(16, 256, 1000), (128, 256, 1000), (1 << 10, 256, 1000), (16 << 10, 256, 1000), (128 << 10, 64, 100), (1 << 20, 16, 100)];

    public async Task MeasureVotersAsync(CancellationToken cancellationToken)
    {
        foreach (var voters in Voters)
        {
            await using var cluster = await MeasuredCluster.StartAsync(
                settings with { Nodes = voters, Options = ["--voters", Text(voters)] }, cancellationToken);
            Show($"{voters} voters", await PutAsync(cluster, Clients, FewKeys, Comparison.ValueSize, cancellationToken));
        }
    }

    public async Task MeasureValuesAsync(CancellationToken cancellationToken)
    {
        foreach (var (bytes, clients, keys) in Values)
        {
            await using var cluster = await MeasuredCluster.StartAsync(settings, cancellationToken);
            var result = await PutAsync(cluster, clients, keys, bytes, cancellationToken);
            Show($"values of {bytes} bytes, {clients} clients", result, $", {result.OperationsPerSecond * bytes / (1 << 20):0.0} MiB/s");
        }
    }

    public async Task MeasureLeasesAsync(CancellationToken cancellationToken)
    {
        await using var cluster = await MeasuredCluster.StartAsync(settings, cancellationToken);
        Show("no leases", await PutAsync(cluster, Clients, FewKeys, Comparison.ValueSize, cancellationToken));
        await using var session = await OrleansSession.OpenAsync(cluster.Endpoints, ClusterName, cancellationToken);
        var held = new HeldLeases(session);
        var (some, others) = (await held.TakeAsync(EndingLeases), await held.TakeAsync(Leases - EndingLeases));
        using var stopSome = new CancellationTokenSource();
        using var stopOthers = new CancellationTokenSource();
        var (keepingSome, keepingOthers) = (held.KeepAsync(some, stopSome.Token), held.KeepAsync(others, stopOthers.Token));
        Show($"{Leases} leases", await PutAsync(cluster, Clients, FewKeys, Comparison.ValueSize, cancellationToken));

        await stopSome.CancelAsync();
        var lost = await keepingSome;
        await held.RenewAsync(some);

        // The leases would expire before the load's own warm-up finished.
        var load = Load(Clients, FewKeys, Comparison.ValueSize) with { Rate = RateBesideEnds, WarmUp = TimeSpan.Zero, Duration = 2 * HeldLeases.Time };
        await using var sessions = await OpenAsync(cluster, cancellationToken);
        var writes = await new LoadRun(load, sessions, Meter(cluster), new SilentView()).PutAsync(cancellationToken);
        Show($"{EndingLeases} of them end in one moment", writes, $", slowest {writes.Latency.Max:0} ms");
        await stopOthers.CancelAsync();
        Show($"{lost + await keepingOthers} were lost before; {await held.RenewAsync(some)} have ended");
    }

    public async Task MeasureJoinAsync(CancellationToken cancellationToken)
    {
        foreach (var keys in new[] { FewKeys, ManyKeys })
        {
            await using var cluster = await MeasuredCluster.StartAsync(settings, cancellationToken);
            await FillAsync(cluster, keys, cancellationToken);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            await using var sessions = await OpenAsync(cluster, cancellationToken);
            var load = new LoadRun(
                Load(Clients, keys, Comparison.ValueSize) with { Duration = TimeSpan.FromHours(1), WarmUp = TimeSpan.Zero },
                sessions, Meter(cluster), new SilentView());
            var writing = load.PutAsync(stop.Token);
            await Task.Delay(warmUp, cancellationToken);

            // The target is the leader's position when the new node started. The node replicates later writes like any other.
            var newcomer = cluster.Processes.Count;
            var (began, before) = (Stopwatch.GetTimestamp(), await ReadRevisionAsync(cluster, cancellationToken));
            cluster.Add();
            await cluster.WaitAsync(newcomer, status => status.Joined && status.Revision >= before, cancellationToken);
            var reached = Stopwatch.GetElapsedTime(began);
            await cluster.WaitAsync(newcomer, status => status.Joined && !status.Behind, cancellationToken);
            var (level, after) = (Stopwatch.GetElapsedTime(began), await ReadRevisionAsync(cluster, cancellationToken));
            await stop.CancelAsync();
            await IgnoreCancelAsync(writing);
            Show($"{keys} keys, {Clients} clients writing ({(after - before) / level.TotalSeconds:0}/s meanwhile): a fourth node has what was there {reached.TotalSeconds:0.0} s after its start, and is level after {level.TotalSeconds:0.0} s");
        }
    }

    private static async Task IgnoreCancelAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (OperationCanceledException)
        {
            // Cancellation is the normal exit.
        }
    }

    private static async Task<long> ReadRevisionAsync(MeasuredCluster cluster, CancellationToken cancellationToken)
    {
        await using var session = await TcpSession.OpenAsync(cluster.Endpoints[0].Address, cancellationToken);
        return await session.RevisionAsync();
    }

    private static Task<SessionPool> OpenAsync(MeasuredCluster cluster, CancellationToken cancellationToken) =>
        SessionOpener.OpenAsync(WireProtocol.Orleans, cluster.Endpoints, 1, ClusterName, cancellationToken);

    private static Metering Meter(MeasuredCluster cluster) => new([.. cluster.Processes.Select(process => (process.Name, process.Id))]);

    private static async Task FillAsync(MeasuredCluster cluster, int keys, CancellationToken cancellationToken)
    {
        await using var sessions = await OpenAsync(cluster, cancellationToken);
        var load = Load(Clients, keys, Comparison.ValueSize) with { WarmUp = TimeSpan.Zero };
        var run = new LoadRun(load, sessions, Meter(cluster), new SilentView());
        await run.FillAsync(cancellationToken);
    }

    private static LoadSettings Load(int clients, int keys, int bytes) => new() { Clients = clients, KeySpaceSize = keys, ValueSize = bytes };

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private static void Show(string name, LoadResult result, FormattableString? more = null)
    {
        var failed = result.Errors.Values.Sum();
        Show($"{name}: {result.OperationsPerSecond:0} writes/s{FormattableString.Invariant(more ?? $"")}, p50 {result.Latency.P50:0.0} p99 {result.Latency.P99:0.0} ms, {result.Servers.Average(server => server.MemoryMb):0} MiB a node{(failed > 0 ? $", {failed} failed: {result.LastError}" : "")}");
    }

    private static void Show(FormattableString line) => Console.WriteLine(line.ToString(CultureInfo.InvariantCulture));

    private async Task<LoadResult> PutAsync(MeasuredCluster cluster, int clients, int keys, int bytes, CancellationToken cancellationToken)
    {
        await using var sessions = await OpenAsync(cluster, cancellationToken);
        var load = Load(clients, keys, bytes) with { WarmUp = warmUp, Duration = duration };
        return await new LoadRun(load, sessions, Meter(cluster), new SilentView()).PutAsync(cancellationToken);
    }
}
