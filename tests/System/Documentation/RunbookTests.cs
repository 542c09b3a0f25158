using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>
/// Runs the shell blocks of the runbooks on three real nodes. The first line of a block names its hosts. Only the host's paths
/// are substituted, and the test stands in for systemd.
/// </summary>
public sealed class RunbookTests
{
    private const string Backups = "docs/operations/backup-restore.md";
    private const string Membership = "docs/operations/membership.md";
    private string _clusterId = "";

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Runbooks_BackupReplaceAndRestoreAsWritten_KeepTheData()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "the runbooks are written for Linux");
        await using var cluster = await DoozerdCluster.StartAsync();
        await DoozerAsync(cluster.Uri, "add", "/config/db", "backed up");
        var replaced = await DoozerAsync(cluster.Nodes[2].Uri, "self");

        await FollowAsync(cluster, Backups, "Back up");
        await DoozerAsync(cluster.Uri, "set", "/config/db", "-1", "changed later");

        await FollowAsync(cluster, Membership, "Replace a node");
        Assert.NotEqual(replaced, await DoozerAsync(cluster.Nodes[2].Uri, "self"));
        Assert.Equal("changed later", await DoozerAsync(cluster.Nodes[2].Uri, "get", "/config/db"));

        await FollowAsync(cluster, Backups, "Restore");
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal("backed up", await DoozerAsync(node.Uri, "get", "/config/db"));
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Restore_AfterABadBackupAndPastedAgain_ReplacesTheDataOnce()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        await DoozerAsync(cluster.Uri, "put", "/config/db", "backed up");
        await FollowAsync(cluster, Backups, "Back up");
        var steps = BlocksOf(Backups, "Restore");
        Assert.Matches(@"^store default: 1 files at revision \d+\n$", (await PasteAsync(cluster, 0, steps[0])).Output);
        await FollowAsync(cluster, steps[1]);

        foreach (var mistake in new[] { "BACKUP=missing", "BACKUP=.", "head -c -30 $BACKUP >truncated; BACKUP=truncated" })
        {
            await RequireRefusalAsync(cluster, 0, $"{mistake}\n{steps[0]}");
            await RequireRefusalAsync(cluster, 0, $"{mistake}\n{steps[2]}");
        }

        await RequireRefusalAsync(cluster, 1, steps[3]);
        Assert.DoesNotContain(cluster.Nodes, node => node.IsRunning);

        await FollowAsync(cluster, Backups, "Restore");
        await DoozerAsync(cluster.Uri, "put", "/config/db", "newer");
        await RequireRefusalAsync(cluster, 0, steps[2]);
        await RequireRefusalAsync(cluster, 1, steps[3]);
        Assert.Equal("newer", await DoozerAsync(cluster.Uri, "get", "/config/db"));

        await StartEmptyClusterAsync(cluster);
        Assert.Contains($"not to {_clusterId}", await RequireRefusalAsync(cluster, 0, steps[4]), StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Survivor_ReplacedByMistakeAndThenRecovered_KeepsTheData()
    {
        await using var cluster = await DoozerdCluster.StartAsync();
        await DoozerAsync(cluster.Nodes[2].Uri, "put", "/config/db", "kept");
        await Task.WhenAll(cluster.Nodes[..2].Select(node => node.KillAsync()));
        var replacement = BlocksOf(Membership, "Replace a node");
        await RequireRefusalAsync(cluster, 2, replacement[0]);

        var steps = BlocksOf("docs/operations/disaster-recovery.md", "Recover from quorum loss");
        await FollowAsync(cluster, steps[0]);
        Assert.Contains("SURVIVORS", await RequireRefusalAsync(cluster, 2, steps[1]), StringComparison.Ordinal);
        var recovery = steps[1].Replace("db3\n", "db3\nSURVIVORS='--survivor /var/lib/doozerd.db4'\n", StringComparison.Ordinal);
        await PasteAsync(cluster, 2, $"cp -r {cluster.DataOf(1)} /var/lib/doozerd.db4");
        var question = await RequireRefusalAsync(cluster, 2, recovery);
        Assert.False(cluster.Nodes[2].IsRunning);
        recovery = recovery.Replace("recover", $"recover {Regex.Match(question, @"--yes \w+")}", StringComparison.Ordinal);
        await FollowAsync(cluster, recovery);
        await cluster.Nodes[2].WaitAsync();
        await RequireRefusalAsync(cluster, 2, recovery);

        await FollowAsync(cluster, steps[2]);
        await RequireRefusalAsync(cluster, 0, steps[2]);
        await FollowAsync(cluster, steps[3]);

        foreach (var block in new[] { replacement[0], replacement[0], replacement[1], replacement[1], replacement[2] })
        {
            Assert.Equal(0, (await PasteAsync(cluster, 0, block)).ExitCode);
        }

        Assert.Equal("kept", await DoozerAsync(cluster.Nodes[0].Uri, "get", "/config/db"));

        await StartEmptyClusterAsync(cluster);
        Assert.Contains($"not to {_clusterId}", await RequireRefusalAsync(cluster, 2, steps[3]), StringComparison.Ordinal);
    }

    private static async Task StartEmptyClusterAsync(DoozerdCluster cluster)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        for (var index = 0; index < cluster.Nodes.Count; index++)
        {
            cluster.Wipe(index);
        }

        await cluster.StartNodesAsync();
    }

    private static string[] BlocksOf(string page, string heading) => [.. Manual.Blocks(Manual.Section(page, heading), "sh")];

    /// <summary>Pastes a block that must fail before it moves any data, and returns its errors.</summary>
    private async Task<string> RequireRefusalAsync(DoozerdCluster cluster, int host, string block)
    {
        var before = Directory.GetDirectories(cluster.Root, "*.old.*").Length;
        var result = await PasteAsync(cluster, host, block);
        Assert.True(result.ExitCode != 0, $"{block}: {result}");
        Assert.Equal(before, Directory.GetDirectories(cluster.Root, "*.old.*").Length);
        return result.Error;
    }

    private async Task FollowAsync(DoozerdCluster cluster, string page, string heading)
    {
        var blocks = BlocksOf(page, heading);
        Assert.NotEmpty(blocks);
        foreach (var block in blocks)
        {
            await FollowAsync(cluster, block);
        }
    }

    private async Task FollowAsync(DoozerdCluster cluster, string block)
    {
        int[] hosts = block.Split('\n')[0].Trim() switch
        {
            "# On every host" => [0, 1, 2],
            "# On db1" => [0],
            "# On db1 and db2" => [0, 1],
            "# On db2 and db3" => [1, 2],
            "# On db3" => [2],
            var other => throw new InvalidOperationException($"a block must start with its hosts, not with '{other}'"),
        };
        var results = await Task.WhenAll(hosts.Select(host => PasteAsync(cluster, host, block)));
        Assert.All(results, result => Assert.True(result.ExitCode == 0, $"{block}: {result}"));
    }

    private async Task<ProgramResult> PasteAsync(DoozerdCluster cluster, int host, string block)
    {
        var node = cluster.Nodes[host];
        var settings = Path.Combine(cluster.Root, $"n{host}.env");
        var attach = string.Join(',', cluster.Nodes.Select(other => other.Address));
        await File.WriteAllLinesAsync(settings, [$"DOOZER_LISTEN={node.Address}", $"DOOZER_ATTACH={attach}", "DOOZER_WEB=false"]);
        var commands = (BlocksOf(Backups, "Set the variables")[0] + block)
            .Replace("/var/lib/doozerd", cluster.DataOf(host), StringComparison.Ordinal)
            .Replace("/etc/doozerd.env", settings, StringComparison.Ordinal)
            .Replace("/backups", cluster.Root, StringComparison.Ordinal);
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}:/usr/bin:/bin",
            ["DOOZER_URI"] = cluster.Uri,
            ["CLUSTER_ID"] = _clusterId,
            ["BACKUP"] = Directory.GetFiles(cluster.Root, "doozer-*.backup").Max() ?? "",
        };
        var service = new SystemdHost(() => node.IsRunning, node.Start, async () => Assert.Equal(0, await node.StopAsync()));
        var result = await service.PasteAsync(commands, cluster.Root, variables);
        _clusterId = PrintedClusterId.Find(result) ?? _clusterId;
        return result;
    }

    private static async Task<string> DoozerAsync(string uri, params string[] arguments)
    {
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: uri);
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        return result.Output;
    }
}
