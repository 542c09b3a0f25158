using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Benchmarks.Scale;

/// <summary>Measures the live heap that a watched directory adds to a node. The same number of watches first share one directory,
/// and then have one each, so the cost of the watches themselves cancels out.</summary>
internal static class DirectoryMemoryRun
{
    private const int Watches = 10_000;

    // Small batches keep the history short, so that it adds little noise.
    private const int Batch = 100;
    private const int History = 10 * Batch;

    public static async Task MeasureAsync(CancellationToken cancellationToken)
    {
        var shared = await MeasureAsync(watch => $"/watched/all/{watch:00000}", cancellationToken);
        var separate = await MeasureAsync(watch => $"/watched/{watch:00000}/one", cancellationToken);
        Console.Write(MarkdownTable.Format(
            [$"{Watches:#,0} watches", "Live heap of node and client (MiB)", "Bytes per watch", "Added activations"],
            [
                Row("In one directory", shared.Bytes, shared.Activations),
                Row($"In {Watches:#,0} directories", separate.Bytes, separate.Activations),
                Row("Cost of the directories", separate.Bytes - shared.Bytes, separate.Activations - shared.Activations),
            ]));
    }

    private static string[] Row(string title, double bytes, int activations) =>
        [title, MarkdownTable.Number(bytes / (1 << 20)), MarkdownTable.Number(bytes / Watches), $"{activations:#,0}"];

    private static async Task<(long Bytes, int Activations)> MeasureAsync(
        Func<int, string> pathOf, CancellationToken cancellationToken)
    {
        await using var cluster = await DoozerTestCluster.StartAsync(
            1, options => options.ConfigureNode = (_, node) => node.History = History, cancellationToken);
        var doozer = cluster.Client;
        var management = cluster.Nodes[0].Services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0);
        var batches = Enumerable.Range(0, Watches).Select(pathOf).Chunk(Batch).ToList();
        foreach (var batch in batches)
        {
            await WriteAsync(batch);
        }

        var (activations, bytes) = (await management.GetTotalActivationCount(cancellationToken), MemoryRun.LiveBytes());
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var pending = new List<Task>();
        foreach (var batch in batches)
        {
            // A received change shows that the node has the watch. Asking for the next one keeps the watch open.
            var from = (await doozer.RevisionAsync(cancellationToken: cancellationToken)).Next;
            var watches = Array.ConvertAll(
                batch, path => doozer.WatchAsync(path, from, stop.Token).GetAsyncEnumerator(stop.Token));
            var received = Task.WhenAll(watches.Select(watch => watch.MoveNextAsync().AsTask()));
            await WriteAsync(batch);
            await received;
            pending.AddRange(watches.Select(watch => watch.MoveNextAsync().AsTask()));
        }

        var added = await management.GetTotalActivationCount(cancellationToken) - activations;
        var result = (MemoryRun.LiveBytes() - bytes, added);
        if (pending.Find(watch => watch.IsCompleted) is { } closed)
        {
            throw new UsageException($"a watch closed during the measurement: {closed.Exception?.Message}");
        }

        await stop.CancelAsync();
        await Task.WhenAll(pending).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return result;

        Task WriteAsync(string[] paths) => Task.WhenAll(
            paths.Select(path => doozer.SetAsync(path, new byte[Comparison.ValueSize], Revision.Clobber, cancellationToken)));
    }
}
