namespace Orleans.Doozer.SystemTests;

/// <summary>Makes each system call fail with which <c>doozer backup --keep 1</c> saves its file.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class BackupFaultTests : IDisposable
{
    private const string Write = "/^pwrite";
    private const string Sync = "fsync";
    private const string Rename = "/^rename";

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-backup-").FullName;

    private string Backups => Path.Combine(_root, "backups");

    private string Trace => Path.Combine(_root, "trace");

    private string Library => Path.Combine(_root, "failing-write.so");

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [SkippableFact]
    public async Task Backup_AnyWriteSyncOrRenameFails_FailsAndKeepsTheEarlierBackup()
    {
        Skip.IfNot(File.Exists("/usr/bin/strace"), "strace is not installed");
        await using var cluster = await DoozerdCluster.StartAsync(ClusterPlan.OnLoopback(1));
        var uri = cluster.Nodes[0].Uri;
        using var client = new NodeClient(cluster.Nodes[0].Address);
        var value = new string('x', 300_000);
        Assert.Equal(Outcome.Ok, (await client.SetAsync("/file", value)).Outcome);
        Directory.CreateDirectory(Backups);
        var source = Path.Combine(Programs.Root, "tests", "System", "failing-write.c");
        Assert.Equal(0, (await Programs.RunAsync("cc", ["-shared", "-fPIC", "-o", Library, source])).ExitCode);

        // A file system that does not support the sync is no failure.
        var first = await BackUpAsync(uri, $"{Sync}:error=EINVAL");
        Assert.True(first.ExitCode == 0, first.Error);
        var good = Assert.Single(Directory.GetFiles(Backups));
        var calls = ReadCalls();
        Assert.Equal([Write, Sync, Rename, Sync], calls[^4..]);

        foreach (var (call, count) in calls.CountBy(call => call))
        {
            for (var number = 1; number <= count; number++)
            {
                var result = await FailCallAsync(uri, call, number);

                Assert.True(result is { ExitCode: 2, Output: "" }, $"call {number} of {call} failed: {result}");
                Assert.Contains("No space left", result.Error, StringComparison.Ordinal);
                Assert.Empty(Directory.GetFiles(Backups, "*.partial"));
            }
        }

        // The runtime's own sync ignores this error.
        var readOnly = await BackUpAsync(uri, $"{Sync}:error=EROFS");
        Assert.True(readOnly is { ExitCode: 2, Output: "" }, $"{readOnly}");
        Assert.Contains("Read-only file system", readOnly.Error, StringComparison.Ordinal);

        Assert.Equal($"/file {value}\n", (await Programs.RunAsync(Programs.Doozerd, ["dump", good])).Output);
    }

    private List<string> ReadCalls() =>
    [
        .. from line in File.ReadLines(Trace)
           from call in new[] { Write, Sync, Rename }
           where line.Split('(')[0].Contains(call.TrimStart('/', '^'), StringComparison.Ordinal)
           where line.Contains(Backups, StringComparison.Ordinal)
           select call,
    ];

    // strace counts each thread's calls separately. One thread syncs and renames the file, but any thread may write to it.
    private Task<ProgramResult> FailCallAsync(string uri, string call, int number)
    {
        if (call != Write)
        {
            return BackUpAsync(uri, $"{call}:error=ENOSPC:when={number}");
        }

        var variables = new Dictionary<string, string> { ["LD_PRELOAD"] = Library, ["FAILING_WRITE"] = $"{number}" };
        return Programs.RunAsync(Programs.BuiltDoozer, ["backup", "--keep", "1", Backups], uri: uri, environment: variables);
    }

    private Task<ProgramResult> BackUpAsync(string uri, string injection) => Programs.RunAsync(
        "strace",
        [
            "-fy", "--seccomp-bpf", "-o", Trace, "-e", $"trace={Write},{Sync},{Rename}", "-e", $"inject={injection}",
            Programs.BuiltDoozer, "backup", "--keep", "1", Backups,
        ],
        uri: uri);
}
