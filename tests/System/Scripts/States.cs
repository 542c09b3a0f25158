using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Writes grain state continuously while a node is killed every minute. Acknowledged state must persist, and a grain may see a
/// write conflict only if the outcome of its own last write was unknown.
/// </summary>
internal sealed class States(ScriptRun run, DoozerdCluster cluster, int rate)
{
    private const string Storage = "counters";
    private const int Grains = 256;
    private static readonly TimeSpan Pause = TimeSpan.FromMinutes(1);
    private long _written;
    private long _failed;
    private long _inconsistent;

    public static Task<int> RunAsync(ClusterPlan plan, TimeSpan time, int rate, CancellationToken stop) => ScriptRun.RunAsync(
        run => run.WithClusterAsync(plan, cluster => new States(run, cluster, rate).RunAsync(time)), stop);

    private async Task<string> RunAsync(TimeSpan time)
    {
        var ports = TestPorts.Take(2);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo => silo.UseLocalhostClustering(ports[0], ports[1]).AddDoozerGrainStorage(Storage, cluster.Uri));
        using var application = builder.Build();
        await application.StartAsync(run.Stop);
        var storage = application.Services.GetRequiredKeyedService<IGrainStorage>(Storage);

        using var end = CancellationTokenSource.CreateLinkedTokenSource(run.Stop);
        var start = Stopwatch.GetTimestamp();
        var writers = Task.WhenAll(Enumerable.Range(0, Grains).Select(i => Task.Run(() => WriteAsync(storage, GrainId.Create("counter", $"{i}"), end.Token))));
        for (var round = 0; Stopwatch.GetElapsedTime(start) < time && !writers.IsCompleted; round++)
        {
            await Task.WhenAny(Task.Delay(Pause, run.Stop), writers);
            run.Stop.ThrowIfCancellationRequested();
            var node = cluster.Nodes[round % cluster.Nodes.Count];
            await node.KillAsync();
            await node.StartAsync();
            run.Print(Describe(start));
        }

        await end.CancelAsync();
        await writers;
        var summary = Describe(start);
        await application.StopAsync(run.Stop);
        return summary;
    }

    private string Describe(long start) => ScriptRun.Text(
        $"{_written} states written, {_written / Stopwatch.GetElapsedTime(start).TotalSeconds:0} a second; {_failed} writes without an answer, {_inconsistent} states read again after them");

    /// <summary>
    /// Increments one grain's counter. The stored value must lie between the last acknowledged and the last attempted one.
    /// </summary>
    private async Task WriteAsync(IGrainStorage storage, GrainId grain, CancellationToken end)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromSeconds((double)Grains / rate));
        var state = new GrainState<Counter>(new());
        var (acknowledged, tried, isCertain) = (0L, 0L, true);
        while (!end.IsCancellationRequested)
        {
            await pace.WaitForNextTickAsync(CancellationToken.None);
            tried = ++state.State!.Count;
            try
            {
                await storage.WriteStateAsync("count", grain, state);
                (acknowledged, isCertain) = (tried, true);
                Interlocked.Increment(ref _written);
            }
            catch (InconsistentStateException exception)
            {
                if (isCertain)
                {
                    throw new ScriptFailure($"{grain} had an ETag conflict, although it has one writer whose last write was acknowledged: {exception.Message}");
                }

                Interlocked.Increment(ref _inconsistent);
                await ReadAsync();
                isCertain = true;
            }
            catch (DoozerException)
            {
                Interlocked.Increment(ref _failed);
                isCertain = false;
            }
        }

        await ReadAsync();

        async Task ReadAsync()
        {
            await storage.ReadStateAsync("count", grain, state);
            if (state.State!.Count < acknowledged || state.State.Count > tried)
            {
                throw new ScriptFailure(ScriptRun.Text($"{grain} has {state.State.Count}; {acknowledged} was acknowledged, {tried} tried last"));
            }

            acknowledged = state.State.Count;
        }
    }

    private sealed class Counter
    {
        public long Count { get; set; }
    }
}
