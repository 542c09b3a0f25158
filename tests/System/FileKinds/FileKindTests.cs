extern alias doozerd;

using doozerd::Doozer.Silo;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>Crosses each <see cref="FileKind"/> with each route that copies, rewrites or deletes files.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class FileKindTests(TwoClusters clusters) : IClassFixture<TwoClusters>
{
    // Each letter is the outcome for one kind, in the order of FileKind:
    // plain, leased, expiring, encrypted, compressed, versioned, cleared, in a transaction, with a unique key.
    //   K  the route copies or changes the file, and keeps its property
    //   U  it succeeds, and leaves the file untouched
    //   R  it refuses, and changes nothing
    //   C  it changes the property, because the user asked for exactly that
    //   G  the file is gone, or is not copied
    //   N  as G, and the output notes that the expiring file is in no text copy
    private static readonly Dictionary<string, (string Outcomes, Func<Cell, Task> Run)> Rows = new()
    {
        ["doozer backup, doozerd restore"] = ("KGKKKKKKK", Copies.RestoreAsync),
        ["doozerd recover"] = ("KGKKKKKKK", Copies.RecoverAsync),
        ["doozerd dump, doozer load"] = ("KGNKKCGKK", Copies.DumpBackupAsync),
        ["doozer dump, doozer load"] = ("KGNKKCGKK", Copies.DumpAsync),
        ["doozer export, doozer import"] = ("KGNKRCGKK", Copies.ExportAsync),

        ["doozer load of the same value"] = ("URRRRURUU", cell => cell.PipeAsync(cell.Line(Cell.Now), "load")),
        ["doozer load --overwrite of the same value"] =
            ("UCCRCUCUU", cell => cell.PipeAsync(cell.Line(Cell.Now), "load", "--overwrite")),
        ["doozer load --overwrite"] = ("KCCRCKCKR", cell => cell.PipeAsync(cell.Line(Cell.Next), "load", "--overwrite")),
        ["doozer import of the same value"] = ("URRURURUU", cell => ImportAsync(cell, Cell.Now)),
        ["doozer import --encrypt of the same value"] = ("CRRUCKRKK", cell => ImportAsync(cell, Cell.Now, "--encrypt", "**")),
        ["doozer import --overwrite of the same value"] = ("UCCUCUCUU", cell => ImportAsync(cell, Cell.Now, "--overwrite")),
        ["doozer import --overwrite"] = ("KCCKCKCKK", cell => ImportAsync(cell, Cell.Next, "--overwrite")),
        ["doozer import --prune"] = ("GUUGGKUGG", cell =>
            cell.PipeAsync("""{"other":"1"}""", "import", "-", "--prefix", cell.Directory, "--prune-all")),
        ["doozer encrypt"] = ("CUKUCKUKK", cell => cell.RunAsync("encrypt", cell.Glob)),
        ["doozer encrypt --keep-compression"] = ("CUKUKKUKK", cell => cell.RunAsync("encrypt", cell.Glob, "--keep-compression")),
        ["doozer encrypt --undo"] = ("UUUCCUUUU", cell => cell.RunAsync("encrypt", cell.Glob, "--undo")),
        ["doozer touch"] = ("KKKKKKKKK", cell => cell.RunAsync("touch", cell.Path)),
        ["doozer put"] = ("KCCRCKCKK", cell => cell.RunAsync("put", cell.Path, Cell.Next)),
        ["doozer set"] = ("KCCRCKCKK", cell => cell.RunAsync("set", cell.Path, $"{cell.Before.Revision}", Cell.Next)),
        ["doozer add"] = ("RRRRRRRRR", cell => cell.RunAsync("add", cell.Path, Cell.Next)),
        ["doozer txn"] = ("KCCRCKCKK", cell => cell.PipeAsync($"set {cell.Line(Cell.Next)}", "txn")),
        ["doozer del"] = ("GGGGGKGGG", cell => cell.RunAsync("del", cell.Path, $"{cell.Before.Revision}")),
        ["doozer rm"] = ("GGGGGKGGG", cell => cell.RunAsync("rm", cell.Path)),
        ["doozer rm --recursive"] = ("GUNGGKUGG", cell => cell.RunAsync("rm", "--recursive", cell.Directory)),
        ["doozer delall"] = ("GUNGGKUGG", cell => cell.RunAsync("delall", cell.Glob)),
        ["doozer delall --older-than"] = ("GUNGGKUGG", cell => cell.DeleteByAgeAsync(cell.Glob)),
        ["doozer lease end"] = ("UGUUUUUUU", cell => cell.RunAsync("lease", "end", $"{cell.Lease}")),
        ["doozer versions purge"] = ("UUUUUCUUU", cell => cell.RunAsync("versions", "purge", cell.Directory, "--force")),
        ["doozer rollback"] = ("KRCRCKCRR", cell => cell.RunAsync("rollback", cell.Directory, "--to", $"{cell.First}")),
        ["doozer rollback of a deletion"] = ("KGKKKKGKR", async cell =>
            await cell.RunAsync("rollback", cell.Directory, "--to", $"{await cell.DeleteAsync()}")),
        ["doozer rollback past a deletion"] = ("KCCRCKCRR", AfterDeletion(cell =>
            cell.RunAsync("rollback", cell.Directory, "--to", $"{cell.First}"))),

        ["PUT /api/file"] = ("KCCRCKCKK", cell => PutAsync(cell, edit: false)),
        ["PUT /api/file as an edit"] = ("KKKRCKCKK", cell => PutAsync(cell, edit: true)),
        ["PUT /api/raw"] = ("KCCRCKCKK", cell => cell.SendAsync(HttpMethod.Put, $"/api/raw?{cell.Query}", Cell.Next)),
        ["DELETE /api/file"] = ("GGGGGKGGG", cell => cell.SendAsync(HttpMethod.Delete, $"/api/file?{cell.Query}")),
        ["DELETE /api/lease"] = ("UGUUUUUUU", cell => cell.SendAsync(HttpMethod.Delete, $"/api/lease?lease={cell.Lease}")),
        ["POST /api/transaction"] = ("KCCRCKCKK", cell => cell.PostAsync(
            "/api/transaction",
            new { changes = new[] { new { path = cell.Path, revision = cell.Before.Revision.Value, value = Cell.Next } } })),
        ["POST /api/restore of the named file"] = ("KRCRCKCRR", cell => RestoreAsync(cell, cell.First, cell.Before.Revision)),
        ["POST /api/restore of a deletion"] = ("KRKKKKRKR", async cell =>
            await RestoreAsync(cell, await cell.DeleteAsync(), Revision.Missing)),
        ["POST /api/rollback"] = ("KRCRCKCRR", cell =>
            cell.PostAsync("/api/rollback", new { path = cell.Directory, revision = cell.First.Value })),
        ["POST /api/rollback of a deletion"] = ("KGKKKKGKR", async cell =>
            await cell.PostAsync("/api/rollback", new { path = cell.Directory, revision = (await cell.DeleteAsync()).Value })),
        ["POST /api/restore past a deletion"] = ("KCCRCKCRR", AfterDeletion(cell =>
            RestoreAsync(cell, cell.First, Revision.Missing))),
        ["POST /api/rollback past a deletion"] = ("KCCRCKCRR", AfterDeletion(cell =>
            cell.PostAsync("/api/rollback", new { path = cell.Directory, revision = cell.First.Value }))),

        ["IDoozer.SetAsync"] = ("KCCCCKCKK", cell => cell.Client.SetAsync(cell.Path, Cell.Next, cell.Before.Revision)),
        ["WriteKind.Add"] = ("KKKRRKRKK", cell => cell.AddAsync()),
        ["Counter"] = ("KKKRRKRKK", cell => cell.AddAsync(new(cell.Client, cell.Path))),
        ["Counter with a TTL"] = ("KKKRRKRKK", cell => cell.AddAsync(new(cell.Client, cell.Path, TimeSpan.FromDays(1)))),
        ["Counter through a wrapper"] = ("KKKRRKRKK", cell => cell.AddAsync(new(Wrapper.Of(cell.Client), cell.Path))),
        ["Barrier.CloseAsync"] = ("UUUUUUUUU", cell => new Barrier(cell.Client, cell.Path).CloseAsync()),
        ["Barrier.OpenAsync"] = ("GGGGGKGGG", cell => new Barrier(cell.Client, cell.Path).OpenAsync()),
        ["Backlog.TakeAsync"] = ("GGGGGKGGG", cell => new Backlog(cell.Client, cell.Directory).TakeAsync()),
        ["grain storage, a write"] = ("KCCKKKCKK", cell => cell.ChangeStateAsync(Cell.Next)),
        ["grain storage, a clear"] = ("CCCCCKKKK", cell => cell.ChangeStateAsync(null)),
    };

    // These change no files, or only those of their own feature, whose suites test them.
    private static readonly string[] OtherRoutes =
    [
        "doozer access", "doozer bench", "doozer completion", "doozer du", "doozer elect", "doozer find", "doozer get",
        "doozer grain", "doozer help", "doozer job", "doozer jobs", "doozer leader", "doozer lock", "doozer locks", "doozer log",
        "doozer ls", "doozer members", "doozer nop", "doozer rev", "doozer secret", "doozer self", "doozer stat", "doozer status",
        "doozer streams", "doozer wait", "doozer watch",
        "doozerd verify", "doozerd delete-damaged-copy",
        "POST /api/session", "DELETE /api/session", "POST /api/lease", "PUT /api/lease", "POST /api/job",
        "POST /api/batch", "POST /api/stream", "POST /api/streams",
    ];

    // The user of these routes asks for a deletion.
    private static readonly string[] Deletions =
    [
        "doozer import --prune", "doozer del", "doozer rm", "doozer rm --recursive", "doozer delall", "doozer delall --older-than",
        "DELETE /api/file", "Barrier.OpenAsync", "Backlog.TakeAsync",
    ];

    public static TheoryData<string> Routes => [.. Rows.Keys];

    [Fact]
    public void Table_ApplicationsData_IsNeverLostSilently()
    {
        // A lease's file ends with its holder, and a cleared state has no data.
        var losses =
            from row in Rows.ExceptBy(Deletions, row => row.Key)
            from kind in Enum.GetValues<FileKind>().Except([FileKind.Leased, FileKind.Cleared])
            where row.Value.Outcomes[(int)kind] == 'G'
            select $"{row.Key}: {kind}";

        Assert.Empty(losses);
    }

    [Fact]
    public async Task Table_EachCommandAndWritingHttpRoute_HasARow()
    {
        using var node = new ViewerNode();
        await using var app = ViewerHost.Build(node, new(), web => web.UseKestrelCore(), null, null);
        var http =
            from route in ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).Cast<RouteEndpoint>()
            from method in route.Metadata.GetMetadata<IHttpMethodMetadata>()?.HttpMethods ?? []
            where method is not ("GET" or "HEAD")
            select $"{method} {route.RoutePattern.RawText}";
        var routes = global::Doozer.Cli.Verbs.VerbList.All.Select(verb => $"doozer {verb.Name}")
            .Concat(SiloCommandLine.Create().Subcommands.Select(command => $"doozerd {command.Name}"))
            .Concat(http);

        var rows = Rows.Keys.SelectMany(row => row.Split(", ")).Select(step => string.Join(' ', step.Split(' ').Take(2)));

        Assert.Empty(routes.Except(rows).Except(OtherRoutes));
    }

    [Theory]
    [MemberData(nameof(Routes))]
    public async Task Route_ForEachKindOfFile_KeepsItsPropertyOrRefusesOrWasAskedToChangeIt(string route)
    {
        var (outcomes, run) = Rows[route];
        var faults = new List<string>();
        foreach (var kind in Enum.GetValues<FileKind>())
        {
            var cell = await Cell.CreateAsync(clusters, kind);

            await run(cell);

            var outcome = cell.Judge();
            if (outcome != outcomes[(int)kind])
            {
                faults.Add($"{kind}: expected {outcomes[(int)kind]}, but was {outcome}. {cell.Messages}");
            }
        }

        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    private static Func<Cell, Task> AfterDeletion(Func<Cell, Task> route) => async cell =>
    {
        await cell.DeleteAsync();
        await route(cell);
    };

    private static Task<string> ImportAsync(Cell cell, string value, params string[] options) =>
        cell.PipeAsync($$"""{"{{Cell.StateName}}":"{{value}}"}""", ["import", "-", "--prefix", cell.Directory, .. options]);

    private static Task PutAsync(Cell cell, bool edit) => cell.SendAsync(
        HttpMethod.Put,
        $"/api/file?path={Uri.EscapeDataString(cell.Path)}",
        new { revision = cell.Before.Revision.Value, encoding = "text", value = Cell.Next, edit });

    private static Task RestoreAsync(Cell cell, Revision target, Revision current) => cell.PostAsync(
        "/api/restore", new { revision = target.Value, files = new[] { new { path = cell.Path, revision = current.Value } } });
}
