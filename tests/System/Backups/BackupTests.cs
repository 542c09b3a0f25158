namespace Orleans.Doozer.SystemTests;

/// <summary>Copies one cluster into another with doozer backup and doozerd restore.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class BackupTests(SharedNode shared) : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-backup-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [UnixFact("/dev/stdin")]
    public async Task Verify_BackupInAPipe_AcceptsAPlainOneAndAsksForTheFileOfAnArchive()
    {
        var node = (await shared.StartAsync()).Nodes[0];

        var plain = await VerifyAsync("plain");
        var archive = await VerifyAsync("archive", "--all");

        Assert.Equal((0, 1), (plain.ExitCode, archive.ExitCode));
        BadInputTests.RequireOneComplaint(archive.Error, "must be a file");

        async Task<ProgramResult> VerifyAsync(string name, params string[] options)
        {
            var file = Path.Combine(_root, name);
            Assert.Equal(0, (await DoozerAsync(node, ["backup", .. options, file])).ExitCode);
            return await Programs.RunAsync("/bin/sh", ["-c", "cat \"$0\" | \"$1\" verify /dev/stdin", file, Programs.Doozerd]);
        }
    }

    [UnixFact("SIGTERM")]
    public async Task Backup_DuringWrites_IsRestoredAboveEveryRevisionAndPeersJoin()
    {
        var old = (await shared.StartAsync()).Nodes[0];
        var (file, written) = (Path.Combine(_root, "backup"), 0);
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(async () =>
        {
            using var client = new NodeClient(old.Address);
            while (!stop.IsCancellationRequested)
            {
                Assert.Equal(Outcome.Ok, (await client.SetAsync($"/busy/{written % 50}", $"{++written}")).Outcome);
            }
        });
        await Wait.UntilAsync(() => Task.FromResult(Volatile.Read(ref written) > 100), "the node has acknowledged 100 writes");
        var before = Volatile.Read(ref written);

        var backup = await DoozerAsync(old, "backup", file);

        Assert.Equal((0, ""), (backup.ExitCode, backup.Error));
        Assert.True(Volatile.Read(ref written) > before);
        await stop.CancelAsync();
        await writing;
        var revision = backup.Output["revision ".Length..backup.Output.IndexOf(':', StringComparison.Ordinal)];
        var ports = TestPorts.TakeForDoozerd(2);
        string[] arguments =
            ["-l", $"127.0.0.1:{ports[0]}", "-w", "false", "-d", Path.Combine(_root, "n0"), "--stores", "default,a"];
        var restore = await Programs.RunAsync(Programs.Doozerd, ["restore", file, "--all-stopped", .. arguments]);
        Assert.True(restore.ExitCode == 0, restore.Error);
        await using var restored = new DoozerdProcess("127.0.0.1", ports[0], arguments);
        await restored.StartAsync();

        Assert.Equal((await DoozerAsync(old, "-r", revision, "dump", "/**")).Output, (await DoozerAsync(restored, "dump", "/**")).Output);
        Assert.True(await RevisionAsync(restored) > await RevisionAsync(old));

        // The backup lacks this store, whose old revisions must not return either.
        await Wait.UntilAsync(async () => (await DoozerAsync(restored, "--store", "a", "nop")).ExitCode == 0, "the store serves");
        Assert.True(await RevisionAsync(restored, "a") > ClusterIncarnation.MinEpoch);

        await using var joining = new DoozerdProcess(ports[1], ports[0], Path.Combine(_root, "n1"));
        await joining.StartAsync();
        await Wait.UntilAsync(async () => (await DoozerAsync(joining, "get", "/busy/0")).ExitCode == 0, "the second node has the files");

        // A restart keeps the writes made since the restore.
        Assert.Equal(0, (await DoozerAsync(restored, "add", "/since", "x")).ExitCode);
        Assert.Equal(0, await restored.StopAsync());
        await restored.StartAsync();
        Assert.Equal("x", (await DoozerAsync(restored, "get", "/since")).Output);
    }

    private static async Task<long> RevisionAsync(DoozerdProcess node, string store = "default") =>
        long.Parse((await DoozerAsync(node, "--store", store, "rev")).Output, System.Globalization.CultureInfo.InvariantCulture);

    private static Task<ProgramResult> DoozerAsync(DoozerdProcess node, params string[] arguments) =>
        Programs.RunAsync(Programs.Doozer, arguments, uri: node.Uri);
}
