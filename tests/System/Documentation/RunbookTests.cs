namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>
/// Runs the shell blocks of the runbooks on three real nodes. The first line of a block names its hosts. Only the host's paths
/// and the date are substituted, and the test stands in for systemd.
/// </summary>
public sealed class RunbookTests
{
    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Runbooks_BackupReplaceAndRestoreAsWritten_KeepTheData()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "the runbooks are written for Linux");
        await using var cluster = await DoozerdCluster.StartAsync();
        await DoozerAsync(cluster.Uri, "add", "/config/db", "backed up");
        var replaced = await DoozerAsync(cluster.Nodes[2].Uri, "self");

        await FollowAsync(cluster, "docs/operations/backup-restore.md", "Back up");
        await DoozerAsync(cluster.Uri, "set", "/config/db", "-1", "changed later");

        await FollowAsync(cluster, "docs/operations/membership.md", "Replace a node");
        Assert.NotEqual(replaced, await DoozerAsync(cluster.Nodes[2].Uri, "self"));
        Assert.Equal("changed later", await DoozerAsync(cluster.Nodes[2].Uri, "get", "/config/db"));

        await FollowAsync(cluster, "docs/operations/backup-restore.md", "Restore");
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal("backed up", await DoozerAsync(node.Uri, "get", "/config/db"));
        }
    }

    private static async Task FollowAsync(DoozerdCluster cluster, string page, string heading)
    {
        var blocks = Manual.Blocks(Manual.Section(page, heading), "sh").ToList();
        Assert.NotEmpty(blocks);
        foreach (var block in blocks)
        {
            var lines = block.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            int[] hosts = lines[0] switch
            {
                "# On every node" => [0, 1, 2],
                "# On db1" => [0],
                "# On db3" => [2],
                var other => throw new InvalidOperationException(
                    $"{page}: a block must start with its hosts, not with '{other}'"),
            };
            await Task.WhenAll(hosts.Select(async host =>
            {
                foreach (var line in lines[1..])
                {
                    await RunAsync(cluster, host, line);
                }
            }));
        }
    }

    private static async Task RunAsync(DoozerdCluster cluster, int host, string line)
    {
        var node = cluster.Nodes[host];
        var settings = Path.Combine(cluster.Root, $"n{host}.env");
        var attach = string.Join(',', cluster.Nodes.Select(other => other.Address));
        await File.WriteAllLinesAsync(settings, [$"DOOZER_LISTEN={node.Address}", $"DOOZER_ATTACH={attach}", "DOOZER_WEB=false"]);
        var command = line.Replace("/var/lib/doozerd", cluster.DataOf(host), StringComparison.Ordinal)
            .Replace("/etc/doozerd.env", settings, StringComparison.Ordinal)
            .Replace("/backups", cluster.Root, StringComparison.Ordinal);
        var path = $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}:/usr/bin:/bin";

        if (line == "systemctl stop doozerd")
        {
            Assert.Equal(0, await node.StopAsync());
        }
        else if (line == "systemctl start doozerd")
        {
            node.Start();
        }
        else
        {
            var environment = new Dictionary<string, string> { ["PATH"] = path };
            var result = await Programs.RunAsync("/bin/sh", ["-ec", command], uri: cluster.Uri, environment: environment);
            Assert.True(result.ExitCode == 0, $"'{line}' exited with {result.ExitCode}: {result.Output}{result.Error}");
        }
    }

    private static async Task<string> DoozerAsync(string uri, params string[] arguments)
    {
        var result = await Programs.RunAsync(Programs.Doozer, arguments, uri: uri);
        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        return result.Output;
    }
}
