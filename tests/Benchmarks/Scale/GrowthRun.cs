using System.Diagnostics;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Sessions;

namespace Orleans.Doozer.Benchmarks.Scale;

/// <summary>Measures how the time and memory of three doozerd nodes grow when the number of files grows tenfold.</summary>
internal sealed class GrowthRun(ClusterSettings settings, string doozer)
{
    private const int Factor = 10;

    public async Task MeasureAsync(int files, CancellationToken cancellationToken)
    {
        var few = await MeasureClusterAsync(files / Factor, cancellationToken);
        var many = await MeasureClusterAsync(files, cancellationToken);
        Console.Write(MarkdownTable.Format(
            ["Measure", $"{files / Factor:#,0} files", $"{files:#,0} files", "Growth factor"],
            few.Zip(many, (small, large) => (string[])
            [
                small.Measure,
                MarkdownTable.Number(small.Value),
                MarkdownTable.Number(large.Value),
                MarkdownTable.Number(large.Value / small.Value),
            ])));
    }

    private async Task<List<(string Measure, double Value)>> MeasureClusterAsync(int files, CancellationToken cancellationToken)
    {
        Console.Error.WriteLine($"measuring {files:#,0} files");
        await using var cluster = await MeasuredCluster.StartAsync(settings, cancellationToken);
        var cli = new LoadProgram(doozer, "-a", Endpoint.ToUri(cluster.Endpoints));
        var empty = ReadMemory();
        var load = await cli.With("bench", "put", "--sequential-keys", "--total", files, "--key-space-size", files)
            .With("--clients", 1000, "--conns", 6, "--val-size", Comparison.ValueSize, "--warm-up", TimeSpan.Zero)
            .MeasureAsync(cancellationToken);
        if (load.Operations < files)
        {
            throw new UsageException($"only {load.Operations} of {files} files were written: {load.LastError}");
        }

        var loaded = ReadMemory();
        var started = Stopwatch.GetTimestamp();
        await cli.With("backup", Path.Combine(cluster.Home, "backup")).RunAsync(cancellationToken);
        var backup = Stopwatch.GetElapsedTime(started);
        var restart = await cluster.RestartAllAsync(cancellationToken);
        return
        [
            ("Write every file (s)", load.Seconds),
            ("Stream a snapshot with `doozer backup` (s)", backup.TotalSeconds),
            ("Restart all nodes after kill -9 (s)", restart.TotalSeconds),
            ("RSS of a node after writing (MiB)", loaded),
            ("RSS above an empty node after writing (MiB)", loaded - empty),
            ("RSS above an empty node after the restart (MiB)", ReadMemory() - empty),
        ];

        double ReadMemory() => cluster.Processes.Average(process => UsageMeter.ReadMemoryMb(process.Id));
    }
}
