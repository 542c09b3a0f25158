using Orleans.Doozer.Security;
using Orleans.Doozer.SystemTests.Kubernetes;

namespace Orleans.Doozer.SystemTests;

/// <summary>Scrapes three secured hosts with the manual's configuration, and follows the alerts through an outage.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class OutageAlertTests
{
    private const string Critical = """ALERTS{severity="critical",alertstate="firing"}""";
    private readonly string _secret = ClusterSecret.Create();

    [SkippableTheory]
    [InlineData("db")]
    [InlineData("app")]
    public async Task Outage_AllNodesGoneAndOneRestarted_KeepsACriticalAlert(string name)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");
        using var root = new ScratchDirectory();
        using var network = new PodNetwork(root.Path);
        var hosts = Enumerable.Range(0, 4).Select(_ => network.Add("none")).ToList();
        hosts.ForEach(host => host.WriteHosts([.. hosts.Select((other, index) => $"{other.Address} {name}{index + 1}")]));
        using var first = Start(hosts[0], name, 1);
        using var second = Start(hosts[1], name, 2);
        using var third = Start(hosts[2], name, 3);
        await DoozerAsync(hosts[3], name, "status", "--wait");
        var token = await DoozerAsync(hosts[3], name, "access", "add", "prometheus", "--read", "/metrics/**");
        var port = Prometheus.FindTarget($"{name}1").Split(':')[1];
        using var prometheus = new Prometheus(hosts[3], token, index => $"{name}{index + 1}:{port}");
        await prometheus.WaitForAsync($"sum(doozer_writable) == 3 unless on () {Critical}");

        second.Kill();
        third.Kill();
        await prometheus.WaitForAsync($"{Critical} and on () sum(doozer_writable) == 0");

        // The alerts that name an instance resolve without its metrics.
        const string OnlyTheOutage = $"count({Critical}) == 1 and on () absent({Critical} and on (instance) up)";
        first.Kill();
        await prometheus.WaitForAsync(OnlyTheOutage);
        using var restarted = Start(hosts[0], name, 1);
        await Wait.UntilAsync(
            async () => (await prometheus.ReadTargetsAsync()).Contains("status 503", StringComparison.Ordinal),
            "the restarted node rejects the token");
        await prometheus.WaitForAsync(OnlyTheOutage);
    }

    private ChildProcess Start(Sandbox host, string name, int number)
    {
        var peers = $"{name}1,{name}2,{name}3";
        var data = Path.Combine(host.Folder, "data");
        string[] server =
            [Programs.Doozerd, "-l", $"{name}{number}", "-a", peers, "-w", "0.0.0.0:8000", "-d", data, "--temporary"];
        string[] silo =
        [
            Programs.EmbeddedSample, $"--Orleans:Doozer:Address={name}{number}", $"--Orleans:Doozer:Peers={peers}",
            $"--Orleans:Doozer:DataDirectory={data}", "--Orleans:Doozer:Temporary=true",
        ];
        return ChildProcess.StartWithLog(
            name, Programs.StartInfo("env", [.. Enter(host), .. name == "db" ? server : silo], host.Folder));
    }

    private async Task<string> DoozerAsync(Sandbox host, string name, params string[] arguments)
    {
        var result = await Programs.RunAsync(
            "env", [.. Enter(host), Programs.Doozer, .. arguments], uri: $"doozer:?ca={name}1", seconds: 180);
        Assert.True(result.ExitCode == 0, $"{result}");
        return result.Output;
    }

    private string[] Enter(Sandbox host) => [$"DOOZER_SECRET={_secret}", .. host.Wrapper];
}
