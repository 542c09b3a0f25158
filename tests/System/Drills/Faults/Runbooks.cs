using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Where the silos of the runbooks keep their membership table.</summary>
public enum Membership
{
    WithTheStore,
    OwnDirectory,
    External,
}

/// <summary>
/// An operator who follows the runbooks for embedded silos. Only paths and addresses are substituted, and the class stands in
/// for systemd and for the answer to the recovery's question.
/// </summary>
internal sealed partial class Runbooks(PlacedOrders orders, Membership membership, string? application)
{
    private const string OperationsPage = "docs/operations/embedded-silos.md";
    private const string MembershipPage = "docs/operations/membership.md";
    private const string RecoveryPage = "docs/operations/disaster-recovery.md";
    private const string BackupPage = "docs/operations/backup-restore.md";
    private const string PrintedOptions = "--settings /opt/orders/appsettings.json";
    private const int CommandSeconds = 240;

    // Orleans closes its connections to a silo 10 s after declaring it dead, and reports no event for that. A successor at the same
    // address may be using them, so its grain calls can fail at that moment (docs/reference/failure-modes.md).
    private const int OldConnectionSeconds = 11;
    private DrillCluster? _table;
    private string _clusterId = "";

    public Fault[] All =>
    [
        new("first start", run => orders.DuringAsync(() =>
        {
            run.Cluster.Silos.ForEach(silo => silo.Start());
            return run.Cluster.RunCliAsync(["status", "--wait"], seconds: CommandSeconds);
        })),
        new("rolling deployment", run => FollowAsync(run, OperationsPage, "Deploy a new version")),
        new("one lost disk", async run =>
        {
            await LoseDisksAsync(run.Cluster.Storage[2..]);
            await FollowAsync(run, MembershipPage, "Replace a node");
            await orders.DuringAsync(() => Hold.For(OldConnectionSeconds)(run));
        }),
        new("two lost disks", async run =>
        {
            // A recovery loses the writes that only the lost silos stored. These reads wait until the survivor has all of them.
            var survivor = DrillCluster.UriOf(run.Cluster.Storage[2]);
            await run.Cluster.RunCliAsync(["rev"], survivor);
            await run.Cluster.RunCliAsync(["--store", NodePlan.SecondStore, "rev"], survivor);
            await LoseDisksAsync(run.Cluster.Storage[..2]);
            await FollowAsync(run, RecoveryPage, "Recover from quorum loss");
        }),
        new("backup", run => orders.AroundBackupAsync(() => FollowAsync(run, BackupPage, "Back up"))),
        new("orders after the backup", _ => orders.DuringAsync(() => Task.CompletedTask)),
        new("all disks lost", async run =>
        {
            await LoseDisksAsync(run.Cluster.Storage);
            orders.ExpectRestore();
            await FollowAsync(run, BackupPage, "Restore");
        }),
    ];

    public async Task PrepareAsync(DrillRun run)
    {
        _table = membership == Membership.External ? await ExternalTable.StartAsync(run) : null;
        foreach (var silo in run.Cluster.Silos)
        {
            silo.Program = application ?? silo.Program;
            Directory.CreateDirectory(silo.Plan.Home);
            if (membership == Membership.OwnDirectory)
            {
                silo.Plan = silo.Plan with { RegisterData = Path.Combine(silo.Plan.Home, "membership") };
            }
        }
    }

    [GeneratedRegex(@"add --yes (\w+)")]
    private static partial Regex Confirmation();

    /// <summary>Returns whether a block runs <c>doozerd</c> on the directory of a stopped silo.</summary>
    private static bool IsOffline(string block) => block.Contains("${OPTIONS?}", StringComparison.Ordinal);

    private static async Task LoseDisksAsync(List<Member> silos)
    {
        await Task.WhenAll(silos.Select(silo => silo.KillAsync()));
        silos.ForEach(silo => silo.Wipe());
    }

    /// <summary>Runs the shell blocks of a section under load. The first line of each block names its hosts.</summary>
    private Task FollowAsync(DrillRun run, string page, string heading) => orders.DuringAsync(async () =>
    {
        var blocks = Manual.Blocks(Manual.Section(page, heading), "sh").ToList();
        Require.That(blocks.Count > 0, $"{page} has no commands in '{heading}'");
        var storage = run.Cluster.Storage;
        var routing = run.Cluster.Of(Role.Routing);
        foreach (var block in blocks)
        {
            var lines = block.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            List<Member> hosts = lines[0] switch
            {
                "# On every host" or "# On one host after the other" => [.. routing, .. storage],
                "# On db1" => storage[..1],
                "# On db3" => storage[2..],
                "# On db1 and db2" => storage[..2],
                "# On db2 and db3" => storage[1..],
                var other => throw new DrillFailure($"{page}: a block must start with its hosts, not with '{other}'"),
            };
            foreach (var host in hosts)
            {
                await FollowAsync(run, host, block);
            }
        }

        if (blocks.Exists(IsOffline))
        {
            var check = await PasteAsync(run, storage[0], $"CLUSTER_ID=other\n{blocks[^1]}");
            Require.That(check.ExitCode != 0, $"'{heading}' ends without comparing the cluster's ID: {check}");
        }

        routing.FindAll(silo => silo.IsStopped).ForEach(silo => silo.Start());
    });

    /// <summary>Pastes a block. One that replaces data is also pasted after a mistake, and a second time.</summary>
    private async Task FollowAsync(DrillRun run, Member host, string block)
    {
        var isOffline = IsOffline(block);
        var isRestore = block.Contains("doozerd restore", StringComparison.Ordinal);
        if (isOffline && _table is not null)
        {
            await _table.RunCliAsync(["rm", "--recursive", "/orleans/local"]);
            block = isRestore ? $"OPTIONS=\"$OPTIONS --all-stopped\"\n{block}" : block;
        }

        if (isOffline)
        {
            // A restore fails for this name, and a recovery for its missing confirmation.
            var failed = await PasteAsync(run, host, $"BACKUP=mistyped\n{block}");
            Require.That(failed.ExitCode != 0 && host.IsStopped, $"'{block}' continued after a failure on {host}: {failed}");
            if (Confirmation().Match(failed.Error) is { Success: true } question)
            {
                block = $"OPTIONS=\"$OPTIONS --yes {question.Groups[1].Value}\"\n{block}";
            }
        }

        var result = await PasteAsync(run, host, block);
        Require.That(result.ExitCode == 0, $"'{block}' failed on {host}: {result}");
        _clusterId = PrintedClusterId.Find(result) ?? _clusterId;
        if (isOffline || block.Contains("is-active", StringComparison.Ordinal))
        {
            var repeated = await PasteAsync(run, host, block);
            Require.That(repeated.ExitCode != 0, $"'{block}' replaced the data of the running {host}: {repeated}");
        }
    }

    private Task<ProgramResult> PasteAsync(DrillRun run, Member host, string block)
    {
        var variables = host.ListVariables();
        variables["PATH"] =
            $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(run.Cluster.Setup.Doozerd)}:/usr/bin:/bin";
        variables["BACKUP"] = Directory.GetFiles(run.Cluster.Root, "doozer-*.backup").Max() ?? "";
        variables["CLUSTER_ID"] = _clusterId;
        variables["SURVIVORS"] = "";
        variables["DOOZER_URI"] = run.Cluster.Uri;
        var service = new SystemdHost(() => !host.IsStopped, () => host.Start(), () => host.StopAsync(TimeSpan.FromSeconds(90)));
        var assignments = Manual.Blocks(Manual.Section(BackupPage, "Set the variables"), "sh").Last();
        var commands = (assignments + block).Replace("/var/lib/orders", host.Plan.Home, StringComparison.Ordinal)
            .Replace("/backups", run.Cluster.Root, StringComparison.Ordinal)
            .Replace("/etc/orders.env", "/dev/null", StringComparison.Ordinal)
            .Replace(PrintedOptions, string.Join(' ', NodeCommand.LocationOf(host.Plan)), StringComparison.Ordinal);
        return service.PasteAsync(commands, run.Cluster.Root, variables);
    }
}
