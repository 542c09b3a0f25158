using System.IO.Compression;
using System.Xml.Linq;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>The scripts, settings and programs of the release, and the data of every version, work with this build.</summary>
public sealed class ReleasedTests : IAsyncLifetime
{
    private const string Remedy = "Restore each one that the release's manual shows, or that its nodes and clients exchange. "
        + "To record an intended break, see tests/System/Released/README.md.";

    private static readonly StreamsSiloProcess.Account Ann = new("ann@example.com", new(0, false, null), 0, false, null);
    private static readonly StreamsSiloProcess.Account Bob = new("bob@example.com", new(7, true, "ann"), 5, true, "pro");

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-released-").FullName;
    private DoozerdProcess? _node;

    public static TheoryData<string> Files => new(Names.ByFile.Keys);

    public static TheoryData<string> Commits => new(Baseline.Commits);

    private string DataDirectory => Path.Combine(_root, "data");

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_node is not null)
        {
            await _node.DisposeAsync();
        }

        Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [MemberData(nameof(Files))]
    public void Names_OfTheReleasedVersion_AreStillThere(string file)
    {
        var released = File.ReadAllLines(Baseline.ApiPathOf(file));

        var gone = released.Except(Names.ByFile[file]()).ToList();

        Assert.NotEmpty(released);
        Assert.True(gone.Count == 0, $"These released names were removed or changed:\n  {string.Join("\n  ", gone)}\n{Remedy}");
    }

    [Fact]
    public void Exceptions_FromTheComparedPackages_HaveAReasonEach()
    {
        var exceptions = XDocument.Load(Path.Combine(PublicTypes.Folder, "exceptions.xml")).Root!.Elements();

        var unexplained = exceptions.Where(exception => exception.PreviousNode is not XComment { Value.Length: > 20 })
            .Select(exception => exception.Element("Target")?.Value).ToList();

        Assert.True(
            unexplained.Count == 0,
            "These entries of tests/System/Released/exceptions.xml lack a comment that gives the reason:\n  "
            + string.Join("\n  ", unexplained));
    }

    [Theory]
    [MemberData(nameof(Commits))]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Node_WithTheDataOfTheReleasedVersion_ReturnsTheSameResults(string commit)
    {
        var transcript = await File.ReadAllTextAsync(Baseline.PathOf(commit, "node.txt"));
        var node = await StartAsync(commit);

        // Only a command that decrypts reads this file, so the releases without encryption need none.
        var keys = new Dictionary<string, string>
        {
            ["DOOZER_ENCRYPTION_KEY_FILE"] = Baseline.PathOf(commit, "encryption-keys.txt"),
        };

        var answers = new List<string>();
        foreach (var command in transcript.Split('\n').Where(line => line.StartsWith("$ doozer ", StringComparison.Ordinal)))
        {
            var result = await Programs.RunAsync(Programs.Doozer, command.Split(' ')[2..], uri: node.Uri, environment: keys);
            answers.Add($"{command}\n{result.Output}exit {result.ExitCode}\n");
        }

        Assert.Equal(transcript, string.Concat(answers));
    }

    [Theory]
    [InlineData("e7b5c49c")]
    [InlineData("1089e634")]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Streams_WithRecordedData_DeliverTheQueuedAndTheFailedEvents(string commit)
    {
        // In each stream, that version failed to deliver event 1, and was killed before it delivered 2 and 3.
        string[] streams = ["explicit/north", "implicit/north", "stored/north"];
        string[] Events(params int[] numbers) => [.. streams.SelectMany(_ => numbers, (stream, number) => $"{stream}/{number}")];
        var node = await StartAsync(commit);

        using var silo = new StreamsSiloProcess(node.Uri, _root);

        await silo.WaitForAsync(Events(2, 3));
        Assert.Equal(Events(1), (await silo.ListFailedAsync()).Order(StringComparer.Ordinal));

        var retry = await Programs.RunAsync(Programs.Doozer, ["streams", "retry", "--all"], uri: node.Uri);

        Assert.True(retry.ExitCode == 0, retry.Error);
        await silo.WaitForAsync(Events(1));
        var delivered = silo.Delivered.Intersect(Events(1, 2, 3));
        Assert.Equal(Events(2, 3, 1), delivered.OrderBy(id => id[..id.LastIndexOf('/')], StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("1089e634")]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Streams_WithARecordedMark_DoNotApplyItsEventAgain(string commit)
    {
        // That version was killed after the prompt ledger had applied event 1, while the held one still had its batch.
        var node = await StartAsync(commit);

        using var silo = new StreamsSiloProcess(node.Uri, _root);

        await silo.WaitForAsync(["prompt/north/1", "once/north/1"]);
        Assert.Equal([[1], [1]], await silo.ListLedgersAsync("north"));
    }

    [Theory]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task DelayedEvents_OfRecordedData_AreDeliveredOnlyWhenDue(string commit)
    {
        // That version was killed shortly before event 1 was due, and ten years before event 2.
        var node = await StartAsync(commit);
        await using var doozer = DoozerClient.Connect(node.Uri);
        Task<string[]> ListDelayedAsync() =>
            doozer.WalkAsync("/orleans-stream/orders/events/delayed/**").Select(file => file.Path).ToArrayAsync().AsTask();
        var recorded = await ListDelayedAsync();
        Assert.Equal(2, recorded.Length);

        using var silo = new StreamsSiloProcess(node.Uri, _root);

        await silo.WaitForAsync(["implicit/south/1"]);

        // A stream keeps its order, so a premature event 2 would arrive before this one.
        await silo.PublishAsync("implicit/south/3");
        await silo.WaitForAsync(["implicit/south/3"]);
        Assert.DoesNotContain("implicit/south/2", silo.Delivered);
        Assert.Equal([recorded[1]], await ListDelayedAsync());
    }

    [Theory]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task UniqueKey_OfRecordedStates_RefusesOnlyTheValuesThatTheyHave(string commit)
    {
        // Bob has given up former@example.com, whose fence remains.
        var node = await StartAsync(commit);

        using var silo = new StreamsSiloProcess(node.Uri, _root);

        Assert.False(await silo.TrySaveAccountAsync("cy", Ann));
        Assert.False(await silo.TrySaveAccountAsync("cy", Bob));
        Assert.True(await silo.TrySaveAccountAsync("cy", Bob with { Email = "former@example.com" }));
        Assert.True(await silo.TrySaveAccountAsync("ann", Ann with { Credit = 1 }));
    }

    [Theory]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task States_WithOmittedMembers_AreReadAsWrittenByGrainsAndViews(string commit)
    {
        // Ann's file has only her address. Her record's parameters have other defaults than 0, false and null.
        var node = await StartAsync(commit);

        using var silo = new StreamsSiloProcess(node.Uri, _root);

        var rows = await silo.ListAccountsAsync();
        Assert.Equal([new("ann", Ann), new("bob", Bob)], rows.OrderBy(row => row.Name, StringComparer.Ordinal));
        Assert.Equal(Ann, await silo.GetAccountAsync("ann"));
        Assert.Equal(Bob, await silo.GetAccountAsync("bob"));
    }

    [Theory]
    [InlineData("1089e634")]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task ExpiringFiles_OfRecordedData_KeepTheirDeadlines(string commit)
    {
        var node = await StartAsync(commit);
        var backup = Path.Combine(_root, "default.backup");

        await Programs.RunAsync(Programs.Doozer, ["--store", "default", "backup", backup], uri: node.Uri);

        // One file is in the node's snapshot, and the other in the log after it.
        var view = SnapshotCodec.Decode((await File.ReadAllBytesAsync(backup)).Chunk(Backup.ChunkBytes)).View;
        Assert.All(["/seen/old", "/seen/new"], path => Assert.Equal(
            view.GetEntry(path)!.Time + TimeSpan.FromDays(3650),
            DateTimeOffset.FromUnixTimeMilliseconds(Expiry.TimeOf(view.LeaseOf(path)))));
    }

    [Theory]
    [InlineData("1089e634")]
    [InlineData("5356f0d8")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Restore_OfARecordedBackup_HasTheFilesOfEveryStore(string commit)
    {
        var node = CreateNode(hasStateStore: true);

        var restore = await Programs.RunAsync(
            Programs.Doozerd,
            ["restore", Baseline.PathOf(commit, "shop.backup"), "--all-stopped"],
            environment: node.Environment.ToDictionary());

        Assert.True(restore.ExitCode == 0, restore.Error);
        await node.StartAsync();
        Assert.Equal("bye", await GetAsync(node, "default", "/app/greeting"));
        Assert.Equal("tea", await GetAsync(node, "state", "/cart/k7"));
        Assert.Equal("before the snapshot", await GetAsync(node, "default", "/seen/old"));
        Assert.Equal("in another store", await GetAsync(node, "state", "/seen/state"));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Application_WithTheReleasedClient_WorksWithThisNode()
    {
        var commit = Baseline.Release;
        var node = await StartAsync(commit);
        await using var doozer = DoozerClient.Connect(node.Uri);
        await doozer.SetAsync("/config/shop/Price", "7.50", Revision.Clobber);
        await doozer.SetAsync("/shop/stock/tea", "1", Revision.Clobber);

        await using var importing = await doozer.AcquireLockAsync("shop/import");
        var program = Directory.CreateDirectory(Path.Combine(_root, "shop")).FullName;
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(Programs.Shop)!))
        {
            File.Copy(file, Path.Combine(program, Path.GetFileName(file)));
        }

        await ZipFile.ExtractToDirectoryAsync(Baseline.PathOf(commit, Baseline.Application), program, overwriteFiles: true);
        using var shop = new ShopProcess(node.Uri, Path.Combine(program, "shop"));
        var answers = new List<string>();
        try
        {
            await shop.WaitAsync(default);
            answers.Add(await shop.GetAsync("price", default));
            answers.Add(await shop.GetAsync("price/elsewhere", default));
            answers.Add(await shop.PostAsync("sell/tea", default));
            answers.Add(await shop.PostAsync("sell/tea", default));
            answers.Add(await shop.PostAsync("import", default));
            answers.Add(await shop.PostAsync("rename/tea/coffee", default));
            answers.Add((await doozer.GetAsync("/shop/stock/coffee"))?.Text ?? "not renamed");
            await Wait.UntilAsync(() => TriggerReportAsync(node), "the shop has registered its job");
            await Wait.UntilAsync(() => Task.FromResult(shop.Writes), "the shop writes its report");
        }
        catch (Exception exception) when (exception is TimeoutException or InvalidOperationException or HttpRequestException)
        {
            answers.Add(exception.Message);
        }

        Assert.True(
            answers is ["7.50", "7.50", "sold", "sold out", "another shop is importing", "", "0"],
            $"The application of {commit} received unexpected responses from this node: {string.Join("; ", answers)}");
    }

    private static async Task<bool> TriggerReportAsync(DoozerdProcess node) =>
        (await Programs.RunAsync(Programs.Doozer, ["jobs", "run", "shop/report"], uri: node.Uri)).ExitCode == 0;

    private static async Task<string> GetAsync(DoozerdProcess node, string store, string path) =>
        (await Programs.RunAsync(Programs.Doozer, ["--store", store, "get", path], uri: node.Uri)).Output;

    /// <summary>Creates a node of this build, whose settings come from the environment.</summary>
    private DoozerdProcess CreateNode(bool hasStateStore)
    {
        var port = TestPorts.TakeForDoozerd(1)[0];
        _node = new DoozerdProcess("127.0.0.1", port, []);
        (string, string)[] settings =
        [
            ("LISTEN", $"127.0.0.1:{port}"), ("DATA", DataDirectory), ("WEB", "false"), ("CLUSTER", "shop"), ("HISTORY", "1000"),
            ("ZONE", "a"),
        ];
        foreach (var (name, value) in settings)
        {
            _node.Environment[$"DOOZER_{name}"] = value;
        }

        if (hasStateStore)
        {
            _node.Environment["DOOZER_STORES"] = "default,state";
        }

        return _node;
    }

    /// <summary>Starts this build on the data of a released node that was killed.</summary>
    private async Task<DoozerdProcess> StartAsync(string commit)
    {
        await ZipFile.ExtractToDirectoryAsync(Baseline.PathOf(commit, "node.zip"), DataDirectory);
        var transcript = await File.ReadAllTextAsync(Baseline.PathOf(commit, "node.txt"));
        var node = CreateNode(transcript.Contains("--store state", StringComparison.Ordinal));
        try
        {
            await node.StartAsync();
            return node;
        }
        catch (TimeoutException exception)
        {
            Assert.Fail($"This node did not start with the data of {commit}. It must read or migrate that data. {exception.Message}");
            throw;
        }
    }
}
