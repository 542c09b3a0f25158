using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows that read the history and the versions, and roll files back.</summary>
internal static class HistoryRows
{
    // All trials together must fit into the history of 100,000 revisions.
    private const int Changes = 4000;
    private const int Files = 2000;

    public static Row[] All { get; } =
    [
        Row.Of("history: read at a revision", Library, 200, t => t.FillAndChangeAsync(), (t, old) => t.EachAsync(async i =>
            Require((await t.Doozer.GetAsync(t.PathOf(i), DoozerRead.At(old)))?.Text, t.Values[i]))),
        Row.Of("history: walk at a revision", Library, Files, t => t.FillAndChangeAsync(), async (t, old) =>
            Require(await t.Doozer.WalkAsync($"{t.Root}/*", DoozerRead.At(old)).CountAsync(), t.Size)),

        Row.Of("history: log", Cli, Changes, t => t.FillAsync(), PrintLogAsync),
        Row.Of("history: log of versions", Cli, Files, FillVersionedAsync, PrintLogAsync),
        Row.Of("history: log of one file", Cli, Changes, ChangeOneFileAsync, t => t.Cli.PrintAsync(t.Size, "log", t.Root)),
        Row.Of("history: rollback", Cli, Files, t => t.FillAndChangeAsync(), (t, old) =>
            t.Cli.PrintAsync(t.Size, "rollback", t.Root, "--to", $"{old.Value}", "--force")),
        Row.Of("history: versions", Cli, Files, FillVersionedAsync, t => t.Cli.PrintAsync(1, "versions")),
        Row.Of("history: versions purge", Cli, Files, FillVersionedAsync, t =>
            t.Cli.RunAsync("versions", "purge", t.Root, "--force")),
        Row.Of("history: write to a versioned directory", Client, 200, FillVersionedAsync, t =>
            t.EachAsync(i => t.Doozer.SetAsync(t.PathOf(i), "changed", Revision.Clobber))),

        Row.Of("history: log", Http, Changes, t => t.FillAsync(), t => ReadBackwardAsync(t, "log", "changes")),
        Row.Of("history: log of versions", Http, Files, FillVersionedAsync, t => ReadBackwardAsync(t, "log", "changes")),
        Row.Of("history: history of one file", Http, Changes, ChangeOneFileAsync, t =>
            ReadBackwardAsync(t, "history", "versions")),
        Row.Of("history: changes", Http, Changes, t => t.FillAsync(), async t =>
            Require((await t.Api.GetAsync($"changes?glob={t.Root}/**&limit=20")).GetProperty("changes").GetArrayLength(), 20)),
        Row.Of("history: compare", Http, Files, t => t.FillAndChangeAsync(t.DeepPathOf), async (t, old) => Require(
            (await t.Api.GetAsync($"compare?path={t.Root}&revision={old.Value}")).GetProperty("count").GetInt32(), t.Size)),
        Row.Of("history: rollback", Http, Files, t => t.FillAndChangeAsync(), (t, old) =>
            t.Api.PostAsync("rollback", new { path = t.Root, revision = old.Value, force = true })),
        Row.Of("history: restore", Http, 100, t => t.FillAndChangeAsync(), (t, old) => t.EachAsync(async i =>
        {
            var file = new { path = t.PathOf(i), revision = (await t.Doozer.StatAsync(t.PathOf(i))).Revision.Value };
            await t.Api.PostAsync("restore", new { revision = old.Value, files = new[] { file } });
        })),
    ];

    private static Task PrintLogAsync(Trial trial) => trial.Cli.PrintAsync(trial.Size, "log", $"{trial.Root}/**");

    private static Task ReadBackwardAsync(Trial trial, string route, string list) => trial.Api.ReadPagesAsync(
        trial.Size, $"{route}?path={trial.Root}&limit=200", list, (_, last) => $"before={last.GetProperty("revision")}");

    private static Task ChangeOneFileAsync(Trial trial) =>
        RepeatAsync(trial.Size, 200, i => trial.Doozer.SetAsync(trial.Root, trial.Values[i], Revision.Clobber));

    private static async Task FillVersionedAsync(Trial trial)
    {
        await trial.Cli.RunAsync("versions", "add", trial.Root);
        await trial.FillAsync();
    }
}
