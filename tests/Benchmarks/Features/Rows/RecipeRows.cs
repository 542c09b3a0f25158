using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of the counter, the queue and the barriers.</summary>
internal static class RecipeRows
{
    private const int Members = 30;
    private static readonly byte[] Item = new byte[100];

    public static Row[] All { get; } =
    [
        Row.Of("recipes: counter", Library, 100, t => t.AtOnceAsync(_ => new Counter(t.Doozer, t.Root).AddAsync(1))),
        Row.Of("recipes: add to a backlog", Library, 200, AddItemsAsync),
        Row.Of("recipes: take from a backlog", Library, 50, AddItemsAsync, t => t.InTurnAsync(_ => TakeAsync(t))),
        Row.Of("recipes: consumers of a full backlog", Library, 20, AddItemsAsync, t => t.AtOnceAsync(_ => TakeAsync(t))),
        Row.Of("recipes: consumers of an empty backlog", Library, 10, StartConsumersAsync, t => t.InTurnAsync(async _ =>
        {
            await new Backlog(t.Doozer, t.Root).AddAsync(Item);
            await t.ExpectAsync(1);
        })),
        Row.Of("recipes: barrier", Library, 100, t => new Barrier(t.Doozer, t.Root).CloseAsync(), async t =>
        {
            var barrier = new Barrier(t.Doozer, t.Root);
            var waiters = t.AtOnceAsync(_ => barrier.WaitAsync());

            // This read follows those of the waiters, so they find the barrier closed.
            await t.Doozer.GetAsync(t.Root);
            await Task.WhenAll(barrier.OpenAsync(), waiters);
        }),
        Row.Of("recipes: enter a double barrier", Library, Members, EnterAsync),
        Row.Of("recipes: leave a double barrier", Library, Members, EnterAsync, async (t, places) =>
        {
            // Each member leaves after the previous one's file is gone, and waits for all later members.
            var departures = new Task[t.Size];
            var from = await t.Doozer.RevisionAsync();
            await using var deletions = t.Doozer.WatchAsync($"{t.Root}/**", from.Next).GetAsyncEnumerator();
            await t.InTurnAsync(async i =>
            {
                departures[i] = new DoubleBarrier(t.Doozer, t.Root, t.Size).LeaveAsync(places[i]);
                await deletions.MoveNextAsync();
            });
            await Task.WhenAll(departures);
        }),
    ];

    private static Task AddItemsAsync(Trial trial) => trial.EachAsync(_ => new Backlog(trial.Doozer, trial.Root).AddAsync(Item));

    private static async Task TakeAsync(Trial trial) =>
        Require((await new Backlog(trial.Doozer, trial.Root).TakeAsync(trial.Stop)).Length, Item.Length);

    private static Task StartConsumersAsync(Trial trial)
    {
        trial.RunUntilStop(trial.AtOnceAsync(async _ =>
        {
            while (true)
            {
                await TakeAsync(trial);
                await trial.SignalAsync();
            }
        }));
        return Task.CompletedTask;
    }

    private static async Task<Revision[]> EnterAsync(Trial trial)
    {
        var lease = await trial.Doozer.TakeLeaseAsync(TimeSpan.FromHours(1));
        trial.Defer(lease.DisposeAsync);
        var barrier = new DoubleBarrier(trial.Doozer, trial.Root, trial.Size);
        var entries = new Task<Revision>[trial.Size];
        var from = await trial.Doozer.RevisionAsync();
        await using var arrivals = trial.Doozer.WatchAsync($"{trial.Root}/**", from.Next).GetAsyncEnumerator();
        await trial.InTurnAsync(async i =>
        {
            entries[i] = barrier.EnterAsync(lease);
            await arrivals.MoveNextAsync();
        });
        return await Task.WhenAll(entries);
    }
}
