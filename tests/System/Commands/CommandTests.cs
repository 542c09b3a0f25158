namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the CLI's commands against a real doozerd, and doozerd's own errors.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class CommandTests(SharedNode shared)
{
    public static TheoryData<string, string, string> FileAsDataDirectory =>
        new() { { "-d", Path.Combine(Programs.Root, "global.json"), "is a file" } };

    [Fact]
    public async Task Verbs_OneNode_BehaveAsDoozers()
    {
        var cluster = await shared.StartAsync();
        var uri = cluster.Uri;

        var added = await DoozerAsync(uri, "hello", "add", "/a/b");
        Assert.Equal(0, added.ExitCode);
        var revision = added.Output.Trim();
        Assert.Equal("hello", (await DoozerAsync(uri, "", "get", "/a/b")).Output);
        Assert.Equal($"{revision} 5\n", (await DoozerAsync(uri, "", "stat", "/a/b")).Output);
        Assert.Equal("d 1\n", (await DoozerAsync(uri, "", "stat", "/a")).Output);
        Assert.Equal("/a\n/a/b\n", (await DoozerAsync(uri, "", "find", "/a")).Output);
        Assert.Equal(1, (await DoozerAsync(uri, "again", "add", "/a/b")).ExitCode);

        var set = await DoozerAsync(uri, "bye", "set", "/a/b", revision);
        Assert.Equal(0, set.ExitCode);
        Assert.Equal(1, (await DoozerAsync(uri, "late", "set", "/a/b", revision)).ExitCode);
        Assert.Equal("hello", (await DoozerAsync(uri, "", "-r", revision, "get", "/a/b")).Output);
        Assert.Equal($"/a/b {set.Output.Trim()} set 3\nbye\n", (await DoozerAsync(uri, "", "wait", "-r", set.Output.Trim(), "/a/*")).Output);

        Assert.Equal(0, (await DoozerAsync(uri, "", "touch", "/a/b")).ExitCode);
        Assert.Equal(0, (await DoozerAsync(uri, "", "nop")).ExitCode);
        Assert.True(long.Parse((await DoozerAsync(uri, "", "rev")).Output) > long.Parse(set.Output));
        Assert.Equal((await DoozerAsync(uri, "", "get", "/ctl/cal/0")).Output, (await DoozerAsync(uri, "", "self")).Output);
        Assert.Equal(1, (await DoozerAsync(uri, "", "del", "/a/b", revision)).ExitCode);
        Assert.Equal(0, (await DoozerAsync(uri, "", "del", "/a/b", "-1")).ExitCode);
        var gone = await DoozerAsync(uri, "", "stat", "/a/b");
        Assert.Equal((2, "No such file or directory: /a/b\n"), (gone.ExitCode, gone.Error));

        // In a shell loop over standard input, the remaining lines must not become the file's value.
        Assert.Equal(0, (await DoozerAsync(uri, "the other lines", "add", "/a/c", "one")).ExitCode);
        Assert.Equal("one", (await DoozerAsync(uri, "", "get", "/a/c")).Output);
        Assert.Equal(0, (await DoozerAsync(uri, "the other lines", "set", "/a/c", "-1", "-5 °C")).ExitCode);
        Assert.Equal("-5 °C", (await DoozerAsync(uri, "", "get", "/a/c")).Output);
    }

    /// <summary>Runs two typical scripts: one copies another cluster's tree, and the other deletes everything.</summary>
    [Fact]
    public async Task Scripts_ThatCopyAndDeleteWholeTrees_LeaveTheClusterIntact()
    {
        var uri = (await shared.StartAsync()).Uri;
        var self = (await DoozerAsync(uri, "", "self")).Output;
        foreach (var (path, value) in new[] { ("/ctl/node/STRANGER/addr", "127.0.0.1:1"), ("/ctl/cal/0", "STRANGER"), ("/ctl/cal/0", "") })
        {
            var refused = await DoozerAsync(uri, value, "set", path, "-1");
            Assert.Equal(2, refused.ExitCode);
            Assert.Matches("'doozer -a \"[^\"]+\" members", refused.Error);
        }

        foreach (var path in (await DoozerAsync(uri, "", "find", "/")).Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            await DoozerAsync(uri, "", "del", path, "-1");
        }

        Assert.Equal((0, self), await ResultAsync("get", "/ctl/cal/0"));
        Assert.Equal(0, (await DoozerAsync(uri, "", "add", "/after")).ExitCode);
        Assert.Equal(0, (await DoozerAsync(uri, "", "status")).ExitCode);

        async Task<(int, string)> ResultAsync(params string[] arguments)
        {
            var result = await DoozerAsync(uri, "", arguments);
            return (result.ExitCode, result.Output);
        }
    }

    [Theory]
    [InlineData("put", "--total", "200", "--clients", "8")]
    [InlineData("range", "--total", "200", "--key-space-size", "20")]
    [InlineData("watch", "--streams", "2", "--watch-per-stream", "5", "--put-total", "20", "--put-rate", "0")]
    [InlineData("watch-latency", "--put-total", "5", "--put-rate", "0")]
    public async Task Bench_EachWorkload_MeasuresWithoutErrors(params string[] load)
    {
        var cluster = await shared.StartAsync();

        var run = await DoozerAsync(cluster.Uri, "", ["bench", .. load, "--warm-up", "100ms", "--conns", "2"]);

        // A run that takes longer than a second reports its progress on standard error.
        Assert.True(run.ExitCode == 0, run.Error);
        Assert.StartsWith($"{load[0]}", run.Output, StringComparison.Ordinal);
        Assert.Contains("errors: none", run.Output, StringComparison.Ordinal);
    }

    [UnixFact("SIGTERM")]
    public async Task Doozerd_Terminated_ExitsCleanlyAndResumesAfterRestart()
    {
        var cluster = await shared.StartAsync();
        var node = cluster.Nodes[0];
        Assert.Equal(0, (await DoozerAsync(node.Uri, "kept", "add", "/kept")).ExitCode);
        Assert.Equal(0, await node.StopAsync());
        node.Start();
        await node.WaitAsync();
        Assert.Equal("kept", (await DoozerAsync(node.Uri, "", "get", "/kept")).Output);
    }

    [Theory]
    [InlineData("--nonsense", "x", "'--nonsense'")]
    [MemberData(nameof(FileAsDataDirectory))]
    [InlineData("-c", "no/name", "the cluster name")]
    public async Task Doozerd_InvalidUsage_FailsWithOneLine(string option, string value, string expected)
    {
        string[] listen = ["-l", $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}", "-w", "false"];
        var result = await Programs.RunAsync(Programs.Doozerd, [.. listen, .. option == "-d" ? [] : new[] { "--memory" }, option, value]);

        Assert.Equal(1, result.ExitCode);
        BadInputTests.RequireOneComplaint(result.Error, expected);
    }

    [Fact]
    public async Task Doozerd_DataDirectoryInUse_FailsWithOneLineAndNoSideEffects()
    {
        var cluster = await shared.StartAsync();
        var node = cluster.Nodes[0];
        var directory = BadInputTests.DataOf(node);

        var second = await Programs.RunAsync(Programs.Doozerd, ["-l", $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}", "-d", directory]);
        var samePort = await Programs.RunAsync(Programs.Doozerd, ["-l", $"127.0.0.1:{node.Port}", "--memory"]);

        Assert.Equal((1, 1), (second.ExitCode, samePort.ExitCode));
        Assert.Single(second.Error.TrimEnd('\n').Split('\n'));
        Assert.Contains("in use", samePort.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await DoozerAsync(node.Uri, "x", "add", "/still/here")).ExitCode);
    }

    [UnixFact("SIGTERM")]
    public async Task Doozerd_DirectoryOfAnotherCluster_FailsWithOneLineAndNoSideEffects()
    {
        var cluster = await shared.StartAsync();
        await using var other = await DoozerdCluster.StartAsync(nodes: 1);
        var node = cluster.Nodes[0];
        var directory = BadInputTests.DataOf(node);
        Assert.Equal(0, await node.StopAsync());

        var mixed = await Programs.RunAsync(
            Programs.Doozerd, ["-l", $"127.0.0.1:{node.Port}", "-d", directory, "-a", $"127.0.0.1:{other.Nodes[0].Port}"]);

        Assert.Equal(1, mixed.ExitCode);
        Assert.Contains("belongs to cluster", mixed.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await DoozerAsync(other.Uri, "x", "add", "/still/here")).ExitCode);
    }

    [UnixFact("SIGTERM")]
    public async Task Doozerd_TerminatedWhileItWaitsToJoin_ExitsCleanly()
    {
        var ports = TestPorts.TakeForDoozerd(2);
        await using var waiting = new DoozerdProcess(ports[0], attach: ports[1], Directory.CreateTempSubdirectory("doozer-system-").FullName);
        waiting.Start();
        await Wait.UntilAsync(
            () => Task.FromResult(waiting.Log.Contains("Waiting to join", StringComparison.Ordinal)), "the node logs that it is waiting to join");

        Assert.Equal(0, await waiting.StopAsync());
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("-v")]
    [InlineData("--version")]
    public async Task Doozerd_HelpAndVersion_GoToStandardOutput(string option)
    {
        var result = await Programs.RunAsync(Programs.Doozerd, [option]);

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Contains("doozerd", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doozerd_Version_NamesThePatchOfItsRuntime() =>
        Assert.Matches(@" on \.NET 11\.0\.\d+\r?\n$", (await Programs.RunAsync(Programs.Doozerd, ["-v"])).Output);

    private static Task<ProgramResult> DoozerAsync(string uri, string input, params string[] arguments) =>
        Programs.RunAsync(Programs.Doozer, arguments, input, uri);
}
