using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows that watch files.</summary>
internal static class WatchRows
{
    private const int Watches = 100;
    private const int Files = 3000;

    public static Row[] All { get; } =
    [
        Row.Of("watches: past changes", Library, Files, FillAsync, (t, from) => ReceiveAsync(t, $"{t.Root}/*", from, t.Size)),
        Row.Of("watches: new changes", Library, Watches, NextRevisionAsync, (t, from) =>
            Task.WhenAll(ReceiveAsync(t, $"{t.Root}/*", from, t.Size), ChangeEachAsync(t))),
        Row.Of("watches: one for each file", Library, Watches, NextRevisionAsync, (t, from) =>
            Task.WhenAll(t.AtOnceAsync(i => ReceiveAsync(t, t.PathOf(i), from, 1)), ChangeEachAsync(t))),
        Row.Of("watches: one wait for each file", Library, Watches, NextRevisionAsync, (t, from) =>
            Task.WhenAll(t.AtOnceAsync(i => t.Doozer.WaitAsync(t.PathOf(i), from)), ChangeEachAsync(t))),
        Row.Of("watches: many of one file", Library, Watches, NextRevisionAsync, (t, from) => Task.WhenAll(
            t.AtOnceAsync(_ => ReceiveAsync(t, t.Root, from, 10)),
            RepeatAsync(10, 1, _ => t.Doozer.SetAsync(t.Root, "changed", Revision.Clobber)))),
        Row.Of("watches: first state of a follower", Library, Files, t => t.FillAsync(), async t =>
            Require((await t.Doozer.FollowAsync($"{t.Root}/*").FirstAsync()).Files.Count, t.Size)),
        Row.Of("watches: changes of a follower", Library, 1000, FollowAsync, (t, states) => t.SampleAsync(async i =>
        {
            await t.Doozer.SetAsync(t.PathOf(i), "changed", Revision.Clobber);
            Require(await states.MoveNextAsync(), true);
        })),
        Row.Of("watches: one in each grain", Interfaces.Grains, Watches, NextRevisionAsync, async (t, from) =>
        {
            await t.Silo.RunInGrainsAsync(t, (grain, i) =>
                Task.FromResult(grain.Doozer.Watch(t.PathOf(i), from, (_, _) => t.SignalAsync())));
            await Task.WhenAll(ChangeEachAsync(t), t.ExpectAsync(t.Size));
        }),
        Row.Of("watches: directory subscriber", Interfaces.Orleans, Files, FillAsync, SubscribeAsync),

        Row.Of("watches: watch -r", Cli, Files, FillAsync, (t, from) =>
            t.Cli.FollowAsync(2 * t.Size, "watch", "-r", $"{from.Value}", $"{t.Root}/*")),
        Row.Of("watches: wait -r", Cli, Files, FillAsync, (t, from) =>
            t.Cli.PrintAsync(1, "wait", "-r", $"{from.Value}", t.PathOf(t.Size - 1))),

        Row.Of("watches: events", Http, Files, FillAsync, (t, from) => t.Api.ReadPagesAsync(
            t.Size, $"events?glob={t.Root}/*", "events", (page, _) => $"from={page.GetProperty("next")}", $"from={from.Value}")),
        Row.Of("watches: live", Http, 400, FillAsync, (t, from) => t.Api.WatchAsync(t.Size, $"{t.Root}/*", from)),
    ];

    private static async Task<Revision> NextRevisionAsync(Trial trial) => (await trial.Doozer.RevisionAsync()).Next;

    /// <summary>Writes the files, and returns the revision of the first one.</summary>
    private static async Task<Revision> FillAsync(Trial trial)
    {
        var first = await NextRevisionAsync(trial);
        await trial.FillAsync();
        return first;
    }

    private static Task ChangeEachAsync(Trial trial) =>
        trial.EachAsync(i => trial.Doozer.SetAsync(trial.PathOf(i), trial.Values[i], Revision.Clobber));

    private static async Task ReceiveAsync(Trial trial, string glob, Revision from, int count) =>
        Require(await trial.Doozer.WatchAsync(glob, from).Take(count).CountAsync(), count);

    private static async Task<IAsyncEnumerator<DoozerState>> FollowAsync(Trial trial)
    {
        await trial.FillAsync();
        var states = trial.Doozer.FollowAsync($"{trial.Root}/*").GetAsyncEnumerator();
        trial.Defer(states.DisposeAsync);
        await states.MoveNextAsync();
        return states;
    }

    private static async Task SubscribeAsync(Trial trial, Revision from)
    {
        var subscriber = new DirectorySubscriber(await trial.Doozer.GetGrainFactoryAsync(), trial.Root, from);
        trial.RunUntilStop(subscriber.RunAsync(changes => trial.SignalAsync(changes.Count), trial.Stop));
        await trial.ExpectAsync(trial.Size);
    }
}
