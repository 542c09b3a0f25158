using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Storage;
using static Orleans.Doozer.SystemTests.Embedded.ServedCluster;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Lets <c>doozerd --settings</c> and embedded silos take turns on the same directories.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ServedDirectoryTests
{
    private const string Runbook = "Repair data while the application cannot start";
    private const string VoterChanges = "doozer log '/ctl/cal/*'; doozer --store state log '/ctl/cal/*'";
    private static readonly GrainId Cart = GrainId.Parse("cart/k7");

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Directories_CreatedByDoozerdAndRepairedByTheRunbook_KeepAllData()
    {
        await using var cluster = new ServedCluster(hasSecret: true) { ConfigureStore = store => store.Stores.Add("state") };
        await cluster.ServeAsync("doozerd $SILO --stores default,state", Hosts);
        Assert.Contains("3 of 3 voters", await cluster.ShellAsync("doozer status --wait"), StringComparison.Ordinal);
        await cluster.ShellAsync("printf one | doozer add /copied; printf two | doozer --store state add /copied");
        await Wait.UntilAsync(() => cluster.Logs.Any(HasMovedRegister), "doozerd spreads the register of a new cluster");
        var log = cluster.Logs.First();
        var voters = await cluster.ShellAsync(VoterChanges);
        await cluster.StopServersAsync();

        await cluster.StartSilosAsync(Hosts);
        Assert.Equal("onetwo", await cluster.ShellAsync("doozer get /copied; doozer --store state get /copied"));
        await StorageOf(cluster).WriteStateAsync("state", Cart, new GrainState<string>("wrong"));
        var status = cluster.Silos[0].Status;
        Assert.Matches($"limits: 1MiB .* {SizeOf(status.MaxBytes)} .* {SizeOf(status.MaxMemoryBytes)} of memory", log);

        var steps = Manual.Blocks(Manual.Section("docs/operations/repair-grain-state.md", Runbook), "sh")
            .Select(block => block.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)).ToList();
        Assert.Equal(["# On every host", "systemctl stop orders"], steps[0]);
        await cluster.StopSilosAsync();
        await cluster.ServeAsync(Assert.Single(steps[1][1..]), Hosts);
        await cluster.ShellAsync(string.Join('\n', steps[2]));
        Assert.Equal("two", await cluster.ShellAsync("doozer --store state get /copied"));
        await cluster.ShellAsync("doozer dump '/grain/**' | sed s/wrong/right/ | doozer load --overwrite");
        Assert.All(cluster.Logs, text => Assert.DoesNotContain("warning:", text, StringComparison.Ordinal));
        await cluster.StopServersAsync();
        Assert.Equal("systemctl start orders", steps[3][^1]);
        var start = string.Join('\n', steps[3].Prepend("systemctl() { :; }"));
        await Task.WhenAll(Hosts.Select(host => cluster.ShellAsync(start, host)));
        await cluster.StartSilosAsync(Hosts);

        var repaired = new GrainState<string>();
        await StorageOf(cluster).ReadStateAsync("state", Cart, repaired);
        Assert.Equal("right", repaired.State);
        Assert.Equal(voters, await cluster.ShellAsync(VoterChanges));
        var table = await cluster.Silos[0].Services.GetRequiredService<IMembershipTable>().ReadAllAsync(CancellationToken.None);
        var roles = table.Members.Select(member => member.Item1)
            .Where(row => !row.SiloName.StartsWith("doozer:", StringComparison.Ordinal)).CountBy(row => row.RoleName!);
        Assert.Equal(
            new Dictionary<string, int> { ["doozerd"] = 6, [Assembly.GetEntryAssembly()!.GetName().Name!] = 6 },
            roles.ToDictionary());
    }

    [Fact]
    public async Task Directories_OfSilosThatChoseOneVoter_KeepTheirVotesWhileANewStoreGetsThree()
    {
        await using var cluster = new ServedCluster(hasSecret: true)
        {
            ConfigureStore = store =>
            {
                store.Stores.Add("state");
                store.Voters = 1;
            },
        };
        await cluster.StartSilosAsync(Hosts);
        await cluster.ShellAsync("printf one | doozer add /written; printf two | doozer --store state add /written");
        var voters = await cluster.ShellAsync(VoterChanges);
        Assert.Contains("/ctl/cal/0", voters, StringComparison.Ordinal);
        await RequireNamesAsync(cluster);
        await cluster.StopSilosAsync();

        await cluster.ServeAsync("doozerd $SILO --stores default,extra", Hosts);
        await RequireNamesAsync(cluster);

        // The older stores have had their leaders for at least as long as the new one has needed to grow.
        await Wait.UntilAsync(
            async () => (await cluster.ShellAsync("doozer --store extra ls /ctl/cal | wc -l")).Trim() == "3",
            "the new store has three voters");
        Assert.Equal(voters, await cluster.ShellAsync(VoterChanges));
        Assert.Equal("onetwo", await cluster.ShellAsync("doozer get /written; doozer --store state get /written"));
        await cluster.ShellAsync("printf three | doozer --store state add /served");

        // The register's version proves nothing, because the silos move it themselves if their voter is on another host.
        Assert.DoesNotContain(cluster.Logs, HasMovedRegister);
        await cluster.StopServersAsync();

        await cluster.StartSilosAsync(Hosts);
        Assert.Equal("three", await cluster.ShellAsync("doozer --store state get /served"));
    }

    [Fact]
    public async Task Command_BesideRunningSilos_RefusesTheirPlacesAndWarnsAboutThem()
    {
        await using var cluster = new ServedCluster(hasSecret: false);
        await cluster.StartSilosAsync(Hosts);
        await cluster.ShellAsync("doozer status --wait");

        var atItsAddress = await cluster.RunAsync("doozerd $SILO -d empty");
        var inItsDirectory = await cluster.RunAsync(
            $"Orleans__Doozer__Address=127.0.0.1:{HostedSilo.TakePorts(1)[0]} doozerd $SILO");
        await cluster.Silos[2].DisposeAsync();
        await cluster.ServeAsync("doozerd $SILO", 2);

        Assert.Equal((1, 1), (atItsAddress.ExitCode, inItsDirectory.ExitCode));
        Assert.Contains("stop all silos of the application first", atItsAddress.Error, StringComparison.Ordinal);
        Assert.Contains("is in use by another process", inItsDirectory.Error, StringComparison.Ordinal);
        Assert.Contains("silos of the application are still running", cluster.Logs.Single(), StringComparison.Ordinal);
        await cluster.StopServersAsync();
    }

    private static bool HasMovedRegister(string log) => log.Contains("membership register is stored on", StringComparison.Ordinal);

    private static string SizeOf(double bytes) => bytes >= 1 << 30
        ? FormattableString.Invariant($"{bytes / (1 << 30):0.#}GiB")
        : FormattableString.Invariant($"{bytes / (1 << 20):0.#}MiB");

    private static IGrainStorage StorageOf(ServedCluster cluster) =>
        cluster.Silos[0].Services.GetRequiredKeyedService<IGrainStorage>("Default");

    private static async Task RequireNamesAsync(ServedCluster cluster)
    {
        // The exit code reports the cluster's health, which may still be changing.
        var status = await cluster.ShellAsync("doozer status || true; doozer status --json || true");
        Assert.StartsWith($"cluster {ClusterId} (", status, StringComparison.Ordinal);
        Assert.Matches("\"clusterName\": ?\"local\"", status);
    }
}
