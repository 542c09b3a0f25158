using System.IO.Compression;
using System.Xml.Linq;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>The scripts, settings and programs of the release, and the data of every version, work with this build.</summary>
public sealed class ReleasedTests : IAsyncLifetime
{
    private const string Remedy = "Restore each one that the release's manual shows, or that its nodes and clients exchange. "
        + "To record an intended break, see tests/System/Released/README.md.";

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-released-").FullName;
    private DoozerdProcess? _node;

    public static TheoryData<string> Files => new(Names.ByFile.Keys);

    public static TheoryData<string> Commits => new(Baseline.Commits);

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

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Streams_WithTheDataOfPreview12_DeliverTheQueuedAndTheFailedEvents()
    {
        // In each stream, that version failed to deliver event 1, and was killed before it delivered 2 and 3.
        string[] streams = ["explicit/north", "implicit/north", "stored/north"];
        string[] Events(params int[] numbers) => [.. streams.SelectMany(_ => numbers, (stream, number) => $"{stream}/{number}")];
        var node = await StartAsync("e7b5c49c");
        await using var doozer = DoozerClient.Connect(node.Uri);

        using var silo = new StreamsSiloProcess(node.Uri, _root);

        await silo.WaitForAsync(Events(2, 3));
        Assert.Equal(Events(1), (await silo.ListFailedAsync()).Order(StringComparer.Ordinal));

        // That version's guide delivers failed batches again by moving them back into their queues.
        foreach (var file in await doozer.WalkAsync("/orleans-stream/orders/events/failed/*/*").ToListAsync())
        {
            await doozer.SetAsync(file.Path.Replace("/failed/", "/", StringComparison.Ordinal), file.Value, Revision.Clobber);
            await doozer.DeleteAsync(file.Path, file.Revision);
        }

        await silo.WaitForAsync(Events(1));
        Assert.Equal(Events(2, 3, 1), silo.Delivered.OrderBy(id => id[..id.LastIndexOf('/')], StringComparer.Ordinal));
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

    /// <summary>Starts this build on the data of a released node that was killed. The settings come from the environment.</summary>
    private async Task<DoozerdProcess> StartAsync(string commit)
    {
        var (port, data) = (TestPorts.TakeForDoozerd(1)[0], Path.Combine(_root, "data"));
        await ZipFile.ExtractToDirectoryAsync(Baseline.PathOf(commit, "node.zip"), data);
        _node = new DoozerdProcess("127.0.0.1", port, []);
        foreach (var (name, value) in new[] { ("LISTEN", $"127.0.0.1:{port}"), ("DATA", data), ("WEB", "false"), ("CLUSTER", "shop"), ("HISTORY", "1000"), ("ZONE", "a") })
        {
            _node.Environment[$"DOOZER_{name}"] = value;
        }

        var transcript = await File.ReadAllTextAsync(Baseline.PathOf(commit, "node.txt"));
        if (transcript.Contains("--store state", StringComparison.Ordinal))
        {
            _node.Environment["DOOZER_STORES"] = "default,state";
        }

        try
        {
            await _node.StartAsync();
            return _node;
        }
        catch (TimeoutException exception)
        {
            Assert.Fail($"This node did not start with the data of {commit}. It must read or migrate that data. {exception.Message}");
            throw;
        }
    }
}
