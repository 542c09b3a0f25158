using System.Text.RegularExpressions;
using Orleans.Doozer.SystemTests.Documentation;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>Where the silos of the drill keep their membership table.</summary>
public enum Membership
{
    WithTheStore,
    OwnDirectory,
    External,
}

/// <summary>
/// Three processes of the drill's application, and the operator who follows the runbooks on them. Only paths and addresses are
/// substituted, and the class stands in for systemd and for the answer to the recovery's question.
/// </summary>
internal sealed partial class OrdersCluster(string program, Membership membership, string tableUri) : IDisposable
{
    public const int Count = 3;
    private readonly int[][] _ports = [.. Enumerable.Range(0, Count).Select(_ => TestPorts.Take(6))];
    private readonly ChildProcess?[] _silos = new ChildProcess?[Count];

    public string Root { get; } = Directory.CreateTempSubdirectory("doozer-orders-").FullName;

    public string Uri => $"doozer:?{string.Join('&', _ports.Select(ports => $"ca=127.0.0.1:{ports[3]}"))}";

    private string Silos => string.Join(',', _ports.Select(ports => $"127.0.0.1:{ports[2]}"));

    public string UriOf(int host) => $"doozer:?ca=127.0.0.1:{_ports[host][3]}";

    public Uri AddressOf(int host, string route) => new($"http://127.0.0.1:{_ports[host][5]}{route}");

    public void Start(int host)
    {
        string[] table = membership switch
        {
            Membership.External => ["--table", tableUri],
            Membership.OwnDirectory => ["--silos", Silos, "--register", Path.Combine(DataOf(host), "membership")],
            _ => ["--silos", Silos],
        };
        var data = Path.Combine(DataOf(host), "doozer");
        Directory.CreateDirectory(DataOf(host));
        string[] arguments = ["--ports", string.Join(',', _ports[host]), "--data", data, .. table];
        _silos[host] = ChildProcess.StartWithLog($"{host}", Programs.StartInfo(program, arguments, Root));
    }

    /// <summary>Kills a silo and deletes its data.</summary>
    public void LoseDisk(int host)
    {
        Kill(host);
        Directory.Delete(DataOf(host), recursive: true);
        Directory.CreateDirectory(DataOf(host));
    }

    /// <summary>Runs the shell blocks of a section. The first line of each block names its hosts.</summary>
    public async Task FollowAsync(string page, string heading)
    {
        var blocks = Manual.Blocks(Manual.Section(page, heading), "sh").ToList();
        Assert.NotEmpty(blocks);
        foreach (var block in blocks)
        {
            var lines = block.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            int[] hosts = lines[0] switch
            {
                "# On every host" or "# On one host after the other" => [0, 1, 2],
                "# On app1" => [0],
                "# On app3" => [2],
                "# On app1 and app2" => [0, 1],
                "# On app2 and app3" => [1, 2],
                var other =>
                    throw new InvalidOperationException($"{page}: a block must start with its hosts, not with '{other}'"),
            };
            foreach (var host in hosts)
            {
                foreach (var line in lines[1..])
                {
                    await RunAsync(host, line);
                }
            }
        }
    }

    public void Dispose()
    {
        for (var host = 0; host < Count; host++)
        {
            Kill(host);
        }
    }

    [GeneratedRegex(@"add --yes (\w+)")]
    private static partial Regex Confirmation();

    private string DataOf(int host) => Path.Combine(Root, $"app{host + 1}");

    private void Kill(int host)
    {
        _silos[host]?.Dispose();
        _silos[host] = null;
    }

    private async Task StopAsync(int host)
    {
        if (_silos[host] is { } silo)
        {
            await silo.StopAsync().WaitAsync(TimeSpan.FromSeconds(90));
            Kill(host);
        }
    }

    private async Task RunAsync(int host, string line)
    {
        if (line is "systemctl stop orders" or "systemctl restart orders")
        {
            await StopAsync(host);
        }

        if (line is "systemctl start orders" or "systemctl restart orders")
        {
            Start(host);
        }

        if (!line.StartsWith("systemctl ", StringComparison.Ordinal))
        {
            await RunShellAsync(host, line);
        }
    }

    private async Task RunShellAsync(int host, string line)
    {
        var isOffline = line.StartsWith("doozerd ", StringComparison.Ordinal);
        if (isOffline && membership == Membership.External)
        {
            var emptied = await Programs.RunAsync(Programs.Doozer, ["rm", "--recursive", "/orleans/local"], uri: tableUri);
            Assert.True(emptied.ExitCode == 0, emptied.Error);
            line += line.StartsWith("doozerd restore", StringComparison.Ordinal) ? " --all-stopped" : "";
        }

        var result = await ShellAsync(host, line);
        if (isOffline && Confirmation().Match(result.Error) is { Success: true } question)
        {
            result = await ShellAsync(host, $"{line} --yes {question.Groups[1].Value}");
        }

        Assert.True(
            result.ExitCode == 0, $"'{line}' exited with {result.ExitCode}: {result.Output}{result.Error}; logs in {Root}");
    }

    private Task<ProgramResult> ShellAsync(int host, string line)
    {
        var register = $"--silo 127.0.0.1:{_ports[host][2]} --silos {Silos}";
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}:/usr/bin:/bin",
            ["SILO"] = $"-d {DataOf(host)}/doozer " + membership switch
            {
                Membership.External => "--external-membership",
                Membership.OwnDirectory => $"{register} --membership-data {DataOf(host)}/membership",
                _ => register,
            },
        };
        var command = line.Replace("/var/lib/orders", DataOf(host), StringComparison.Ordinal)
            .Replace("/backups", Root, StringComparison.Ordinal);
        return Programs.RunAsync("/bin/sh", ["-ec", command], uri: Uri, environment: environment, seconds: 240);
    }
}
