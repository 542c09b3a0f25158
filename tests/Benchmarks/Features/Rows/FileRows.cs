using System.Text;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows that read, write, list and delete files.</summary>
internal static class FileRows
{
    private const int Calls = 200;
    private const int Files = 3000;

    public static Row[] All { get; } =
    [
        Row.Of("files: create, compare-and-set and delete", Library, Calls, t => t.EachAsync(async i =>
        {
            var created = await t.Doozer.CreateAsync(t.PathOf(i), t.Values[i]);
            await t.Doozer.DeleteAsync(t.PathOf(i), await t.Doozer.SetAsync(t.PathOf(i), "changed", created));
        })),
        Row.Of("files: get and stat", Library, Calls, t => t.FillAsync(), t => t.EachAsync(async i =>
        {
            Require((await t.Doozer.GetAsync(t.PathOf(i)))?.Text, t.Values[i]);
            Require((await t.Doozer.StatAsync(t.PathOf(i))).Exists, true);
        })),
        Row.Of("files: transaction", Library, Calls, t => t.FillAsync(), t => t.EachAsync(async i => Require(
            (await t.Doozer.If(t.PathOf(i)).Exists().Delete(t.PathOf(i)).Set($"{t.PathOf(i)}-moved", t.Values[i]).CommitAsync())
            .Succeeded,
            true))),
        Row.Of("files: expiring files", Library, Calls, t => t.EachAsync(i =>
            t.Doozer.TrySetExpiringAsync(t.PathOf(i), t.Values[i], Revision.Missing, TimeSpan.FromHours(1)))),
        Row.Of("files: large value, in kB", Library, 100, t => RepeatAsync(10, 1, async _ =>
        {
            await t.Doozer.SetAsync(t.Root, new byte[t.Size * 1000].AsMemory(), Revision.Clobber);
            Require((await t.Doozer.GetAsync(t.Root))?.Value.Length, t.Size * 1000);
        })),
        Row.Of("files: list", Library, Files, t => t.FillAsync(), async t =>
            Require((await t.Doozer.ListAsync(t.Root)).Count, t.Size)),
        Row.Of("files: walk", Library, Files, t => t.FillAsync(), async t =>
            Require(await t.Doozer.WalkAsync($"{t.Root}/*").CountAsync(), t.Size)),
        Row.Of("files: pages of a deep tree", Library, Files, t => t.FillAsync(t.DeepPathOf), ReadPagesAsync),
        Row.Of("files: directory grain", Interfaces.Orleans, Files, t => t.FillAsync(), WalkDirectoryGrainAsync),

        Row.Of("files: add, set, put, touch, del and rm", Cli, 300, t => t.FillAsync(), t => t.SampleAsync(async i =>
        {
            await t.Cli.RunAsync("add", $"{t.PathOf(i)}-new", t.Values[i]);
            await t.Cli.RunAsync("set", t.PathOf(i), "-1", "changed");
            await t.Cli.RunAsync("put", t.PathOf(i), "expiring", "--ttl", "1h");
            await t.Cli.RunAsync("touch", $"{t.PathOf(i)}-new");
            await t.Cli.RunAsync("del", t.PathOf(i), "-1");
            await t.Cli.RunAsync("rm", $"{t.PathOf(i)}-new");
        })),
        Row.Of("files: get, stat, rev and nop", Cli, 300, t => t.FillAsync(), t => t.SampleAsync(async i =>
        {
            await t.Cli.RunAsync("get", t.PathOf(i));
            await t.Cli.RunAsync("stat", t.Root);
            await t.Cli.RunAsync("rev");
            await t.Cli.RunAsync("nop");
        })),
        Row.Of("files: txn", Cli, 10, t => t.Cli.PipeAsync(LinesOf(t, "set "), "txn")),
        Row.Of("files: large value, in kB", Cli, 100, async t =>
        {
            await t.Cli.PipeAsync(new byte[t.Size * 1000], "put", t.Root);
            await t.Cli.RunAsync("get", t.Root);
        }),
        Row.Of("files: ls", Cli, Files, t => t.FillAsync(), t => t.Cli.PrintAsync(t.Size, "ls", t.Root)),
        Row.Of("files: find", Cli, Files, t => t.FillAsync(), t => t.Cli.PrintAsync(t.Size, "find", t.Root)),
        Row.Of("files: find in a deep tree", Cli, Files, t => t.FillAsync(t.DeepPathOf), t =>
            t.Cli.PrintAsync(t.Size, "find", t.Root)),
        Row.Of("files: dump", Cli, Files, t => t.FillAsync(), t => t.Cli.PrintAsync(t.Size, "dump", $"{t.Root}/**")),
        Row.Of("files: load", Cli, Files, t => Task.FromResult(LinesOf(t, "")), (t, lines) => t.Cli.PipeAsync(lines, "load")),
        Row.Of("files: delall", Cli, Files, t => t.FillAsync(), t => DeleteAsync(t, "delall", $"{t.Root}/**")),
        Row.Of("files: rm --recursive", Cli, Files, t => t.FillAsync(t.DeepPathOf), t =>
            DeleteAsync(t, "rm", t.Root, "--recursive")),
        Row.Of("files: delall --older-than", Cli, Files, t => t.FillAsync(), t =>
            DeleteAsync(t, "delall", $"{t.Root}/**", "--older-than", "1ms")),

        Row.Of("files: create, compare-and-set and delete", Http, Calls, t => t.EachAsync(async i =>
        {
            var path = $"path={t.PathOf(i)}";
            var created = await t.Api.SendAsync(HttpMethod.Put, $"raw?{path}&revision=0", new StringContent(t.Values[i]));
            var change = new { revision = created.GetProperty("revision"), encoding = "text", value = "changed" };
            var changed = await t.Api.SendAsync(HttpMethod.Put, $"file?{path}", JsonContent.Create(change));
            await t.Api.SendAsync(HttpMethod.Delete, $"file?{path}&revision={changed.GetProperty("revision")}");
        })),
        Row.Of("files: get", Http, Calls, t => t.FillAsync(), t => t.EachAsync(async i =>
            Require((await t.Api.GetAsync($"file?path={t.PathOf(i)}")).GetProperty("value").GetString(), t.Values[i]))),
        Row.Of("files: transaction", Http, Calls, t => t.EachAsync(i => t.Api.PostAsync(
            "transaction", new { changes = new[] { new { path = t.PathOf(i), revision = 0, value = t.Values[i] } } }))),
        Row.Of("files: large value, in kB", Http, 100, async t =>
        {
            await t.Api.SendAsync(HttpMethod.Put, $"raw?path={t.Root}&revision=0", new ByteArrayContent(new byte[t.Size * 1000]));
            Require((await t.Api.SendRawAsync(HttpMethod.Get, $"raw?path={t.Root}")).Length, t.Size * 1000);
        }),
        Row.Of("files: tree", Http, Files, t => t.FillAsync(), t =>
            t.Api.ReadPagesAsync(t.Size, $"tree?path={t.Root}", "entries", (_, last) => $"after={last.GetProperty("name")}")),
        Row.Of("files: find in a deep tree", Http, Files, t => t.FillAsync(t.DeepPathOf), t =>
            t.Api.ReadPagesAsync(t.Size, $"find?glob={t.Root}/**", "files", (page, _) => $"after={page.GetProperty("next")}")),
    ];

    private static byte[] LinesOf(Trial trial, string prefix) =>
        Encoding.UTF8.GetBytes(string.Concat(trial.Values.Select((value, i) => $"{prefix}{trial.PathOf(i)} {value}\n")));

    private static async Task DeleteAsync(Trial trial, params string[] command)
    {
        await trial.Cli.RunAsync(command);
        Require((await trial.Doozer.StatAsync(trial.Root)).Exists, false);
    }

    private static async Task ReadPagesAsync(Trial trial)
    {
        var page = await trial.Doozer.ReadPageAsync($"{trial.Root}/**", after: null, limit: 100);
        var count = page.Entries.Length;
        while (page.HasMore)
        {
            page = await trial.Doozer.ReadPageAsync($"{trial.Root}/**", page.Entries[^1].Path, 100, DoozerRead.At(page.Revision));
            count += page.Entries.Length;
        }

        Require(count, trial.Size);
    }

    private static async Task WalkDirectoryGrainAsync(Trial trial)
    {
        var directory = await (await trial.Doozer.GetGrainFactoryAsync()).GetDirectoryAsync(trial.Root);
        var page = await directory.Walk();
        var count = page.Entries.Length;
        while (page.More)
        {
            page = await directory.Walk(after: page.Entries[^1].Path);
            count += page.Entries.Length;
        }

        Require(count, trial.Size);
    }
}
