using System.Net;
using Orleans.Doozer.Security;
using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Follows "Repair grain state" on a silo of the embedded sample, rotates its secret, and restores it.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class RepairRunbookTests : IDisposable
{
    private const string Page = "docs/operations/repair-grain-state.md";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-repair-").FullName;
    private readonly int _port = HostedSilo.TakePorts(1)[0];
    private readonly Uri _shop = new($"http://127.0.0.1:{TestPorts.Take()}/orders/k7");
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });
    private readonly FailureLogs _logs;
    private ChildProcess? _silo;

    public RepairRunbookTests() => _logs = new(_root);

    private Dictionary<string, string> Variables => new()
    {
        ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}:/usr/bin:/bin",
        ["APP"] = "out",
        ["DOOZER_SECRET_FILE"] = Path.Combine(_root, "secret"),
        ["Orleans__Doozer__Address"] = $"127.0.0.1:{_port}",
        ["Orleans__Doozer__Temporary"] = "true",
    };

    public void Dispose()
    {
        _silo?.Dispose();
        _logs.Dispose();
        _http.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Runbooks_FollowedWhileTheGrainIsActive_BringItsStateBack()
    {
        await File.WriteAllTextAsync(Path.Combine(_root, "secret"), ClusterSecret.Create());
        await File.WriteAllTextAsync(
            Path.Combine(_root, "appsettings.json"),
            """{"Orleans": {"ServiceId": "orders", "ClusterId": "blue", "Doozer": {"DataDirectory": "data"}}}""");
        await StartAsync("original");
        Assert.Equal(HttpStatusCode.OK, await OrderAsync());
        await ShellAsync("doozer backup --all backup; doozer stat /grain/orders/Default/shop%2Fk7/state | cut -d' ' -f1 >good");
        Assert.Contains("\"Orders\":1", await FollowAsync(Page, "Read a grain's state"), StringComparison.Ordinal);

        string[] repairs =
            ["Correct a state", "Restore a grain from the history", "Restore a grain from a backup", "Restore a grain type"];
        foreach (var heading in repairs)
        {
            await FollowAsync(Page, heading);
            Assert.Equal(HttpStatusCode.InternalServerError, await OrderAsync());
            Assert.Equal("1", await _http.GetStringAsync(_shop));
            Assert.Equal(HttpStatusCode.OK, await OrderAsync());
        }

        await FollowAsync("docs/operations/security.md", "Secret rotation", $"NEW={ClusterSecret.Create()}\n");
        await ShellAsync("until doozer rev; do sleep 1; done");
        _silo!.Dispose();
        await ShellAsync($"rm -r data; cd /; doozerd restore {_root}/backup --settings {_root}/appsettings.json --all-stopped");
        await StartAsync("restored");
        Assert.Equal("1", await _http.GetStringAsync(_shop));

        var steps = Manual.Blocks(Manual.Section("docs/operations/backup-restore.md", "One silo on your machine"), "sh").ToList();
        await ShellAsync(Adapt(steps[0]));
        Assert.Equal(HttpStatusCode.OK, await OrderAsync());
        await ShellAsync($"set +e\n{Adapt(steps[1])}\n[ $? != 0 ] && ! ls -d out.old.*");
        _silo!.Dispose();
        await ShellAsync(Adapt(steps[1]));
        await StartAsync("restored-again");
        Assert.Equal("1", await _http.GetStringAsync(_shop));
    }

    private async Task StartAsync(string name)
    {
        var log = Path.Combine(_root, $"{name}.log");
        await File.WriteAllTextAsync(log, "");
        _silo = ChildProcess.StartWithLog(
            name, Programs.StartInfo(Programs.EmbeddedSample, [$"--urls=http://{_shop.Authority}"], _root, environment: Variables));
        await Wait.UntilAsync(
            async () => (await File.ReadAllTextAsync(log)).Contains("Application started", StringComparison.Ordinal),
            "the silo has started", TestTimes.Hang);
    }

    private async Task<HttpStatusCode> OrderAsync()
    {
        using var response = await _http.PostAsync(_shop, null);
        return response.StatusCode;
    }

    private async Task<string> FollowAsync(string page, string heading, string prelude = "")
    {
        var output = "";
        foreach (var block in Manual.Blocks(Manual.Section(page, heading), "sh"))
        {
            var pasted = await ShellAsync($"set +e\n{prelude}{Adapt(block)}");

            // A conditional write must fail the second time. Every other block can be repeated.
            var code = block.Contains("doozer set", StringComparison.Ordinal) ? 1 : 0;
            await ShellAsync($"set +e\n{prelude}{Adapt(block)}\n[ $? = {code} ]");
            output += pasted;
        }

        return output;
    }

    private string Adapt(string block) =>
        block
            .Replace("cart", "shop", StringComparison.Ordinal)
            .Replace("812", "$(cat good)", StringComparison.Ordinal)
            .Replace(":13046", $":{_port + 5000}", StringComparison.Ordinal)
            .Replace("/backups/doozer-20260504-020000.backup", "backup", StringComparison.Ordinal)
            .Replace("${APP:?}/doozer-data", "data", StringComparison.Ordinal)
            .Replace("$APP/doozer-data", "data", StringComparison.Ordinal)
            .Replace("$APP/appsettings.json", "appsettings.json", StringComparison.Ordinal);

    private async Task<string> ShellAsync(string script)
    {
        var result = await Programs.RunAsync(
            "/bin/sh", ["-ec", $"cd {_root}\n{script}"], uri: $"doozer:?ca=127.0.0.1:{_port}", environment: Variables);
        Assert.True(result.ExitCode == 0, $"{script}: {result}");
        return result.Output;
    }
}
