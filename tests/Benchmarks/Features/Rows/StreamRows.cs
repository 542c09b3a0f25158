using Orleans.Doozer.Benchmarks.Streams;
using Orleans.Streams;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of durable streams.</summary>
internal static class StreamRows
{
    private const string Explicit = "explicit";
    private const int Failures = 100;

    public static Row[] All { get; } =
    [
        Row.Of("streams: events of one stream", Interfaces.Grains, 200, t => DeliverAsync(t, _ => t.Name)),
        Row.Of("streams: new streams", Interfaces.Grains, 100, t => DeliverAsync(t, i => t.Keys[i])),
        Row.Of("streams: known streams", Interfaces.Grains, 100, t => DeliverAsync(t, i => t.Keys[i]), t =>
            DeliverAsync(t, i => t.Keys[i])),
        Row.Of("streams: events of one batch", Interfaces.Grains, 100, t =>
        {
            t.Silo.OnEvent = _ => t.SignalAsync();
            return Task.WhenAll(ImplicitStream(t, t.Name).OnNextBatchAsync(t.Values), t.ExpectAsync(t.Size));
        }),
        Row.Of("streams: subscribe to separate streams", Interfaces.Grains, 50, t => SubscribeAsync(t, i => t.Keys[i])),
        Row.Of("streams: subscribe to one stream", Interfaces.Grains, 20, t => SubscribeAsync(t, _ => t.Name)) with
        {
            OrleansLimit = "Orleans keeps all subscriptions of a stream in one grain state, and rewrites it for each new one",
        },
        Row.Of("streams: subscribers of one stream", Interfaces.Grains, 10, t => SubscribeAsync(t, _ => t.Name), t =>
            Task.WhenAll(
                RepeatAsync(50, 1, _ => t.Silo.StreamOf(Explicit, t.Name).OnNextAsync(t.Values[0])),
                t.ExpectAsync(50 * t.Size))),
        Row.Of("streams: backlog behind a slow subscriber", Interfaces.Grains, 200, DrainAsync),
        Row.Of("streams: failed events", Interfaces.Grains, 20, t => FailAsync(t, t.Silo)),
        Row.Of("streams: commit state and an event", Interfaces.Grains, 100, t =>
            t.EachAsync(i => t.Silo.Grains.GetGrain<ICommitGrain>(t.Size + i).PlaceAsync(Calls.OneCommit))),

        Row.Of("streams: streams", Cli, Failures, LeaveFailuresAsync, t =>
            t.Cli.PrintAsync(t.Size, "streams", "--limit", $"{2 * t.Size}")),
        Row.Of("streams: streams retry", Cli, Failures, LeaveFailuresAsync, t => t.Cli.RunAsync("streams", "retry", "--all")),
        Row.Of("streams: streams discard", Cli, Failures, LeaveFailuresAsync, t =>
            t.Cli.RunAsync("streams", "discard", "--all", "--force")),
        Row.Of("streams: streams", Http, Failures, LeaveFailuresAsync, async t =>
            Require((await t.Api.GetAsync("streams")).GetProperty("matching").GetInt32() >= t.Size, true)),
        Row.Of("streams: discard", Http, Failures, LeaveFailuresAsync, async t =>
            Require((await t.Api.PostAsync("streams?command=discard")).GetProperty("done").GetInt32(), t.Size)),
    ];

    private static IAsyncStream<string> ImplicitStream(Trial trial, string key) =>
        trial.Silo.StreamOf(ImplicitSubscriberGrain.Namespace, key);

    private static Task PublishAsync(Trial trial, Func<int, string> stream) =>
        trial.EachAsync(i => ImplicitStream(trial, stream(i)).OnNextAsync(trial.Values[i]));

    private static Task DeliverAsync(Trial trial, Func<int, string> stream)
    {
        trial.Silo.OnEvent = _ => trial.SignalAsync();
        return Task.WhenAll(PublishAsync(trial, stream), trial.ExpectAsync(trial.Size));
    }

    private static Task SubscribeAsync(Trial trial, Func<int, string> stream) => trial.Silo.RunInGrainsAsync(trial, (grain, i) =>
        grain.GetStreamProvider(FeatureSilo.Streams).GetStream<string>(Explicit, stream(i))
            .SubscribeAsync((_, _) => trial.SignalAsync()));

    private static async Task DrainAsync(Trial trial)
    {
        var published = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        trial.Silo.OnEvent = async _ =>
        {
            await published.Task;
            await trial.SignalAsync();
        };
        await PublishAsync(trial, _ => trial.Name);
        published.SetResult();
        await trial.ExpectAsync(trial.Size);
    }

    private static async Task LeaveFailuresAsync(Trial trial)
    {
        await using var silo = await FeatureSilo.StartAsync(trial.Cluster, trial.Name);
        await FailAsync(trial, silo);
    }

    private static async Task FailAsync(Trial trial, FeatureSilo silo)
    {
        silo.OnEvent = _ => throw new InvalidOperationException("the subscriber fails");
        var from = await trial.Doozer.RevisionAsync();
        await trial.EachAsync(i => silo.StreamOf(ImplicitSubscriberGrain.Namespace, trial.Keys[i]).OnNextAsync(trial.Values[i]));
        var failed = $"/orleans-stream/{FeatureSilo.ServiceId}/{FeatureSilo.Streams}/failed/*/*";
        await trial.Doozer.WatchAsync(failed, from.Next).Take(trial.Size).CountAsync();
    }
}
