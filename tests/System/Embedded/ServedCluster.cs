using System.Text.Json.Nodes;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>The hosts of three storage silos, on which the application and <c>doozerd --settings</c> take turns.</summary>
internal sealed class ServedCluster : IAsyncDisposable
{
    /// <summary>An ID that Orleans accepts, and that doozerd's option -c does not.</summary>
    public const string ClusterId = "shop/blue";

    public static readonly int[] Hosts = [0, 1, 2];

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-served-").FullName;
    private readonly int[] _ports = HostedSilo.TakePorts(Hosts.Length);
    private readonly string? _secret;
    private readonly FailureLogs _logs;
    private readonly List<HostedSilo> _silos = [];
    private readonly List<(ChildProcess Process, string Log)> _servers = [];
    private int _starts;

    public ServedCluster(bool hasSecret)
    {
        _logs = new(_root);
        _secret = hasSecret ? ClusterSecret.Create() : null;
        foreach (var host in Hosts)
        {
            var section = new JsonObject
            {
                ["Peers"] = string.Join(',', _ports.Select(port => $"127.0.0.1:{port}")),
                ["DataDirectory"] = "doozer",
            };
            if (hasSecret)
            {
                section["Secret"] = _secret;
            }

            Directory.CreateDirectory(HomeOf(host));
            var settings = new JsonObject { ["Orleans"] = new JsonObject { ["ClusterId"] = ClusterId, ["Doozer"] = section } };
            File.WriteAllText(Path.Combine(HomeOf(host), "appsettings.json"), settings.ToJsonString());
        }
    }

    public IReadOnlyList<HostedSilo> Silos => _silos;

    /// <summary>Gets the logs of the running doozerd processes.</summary>
    public IEnumerable<string> Logs => _servers.Select(server => File.ReadAllText(server.Log));

    public Action<DoozerOptions> ConfigureStore { get; init; } = _ => { };

    /// <summary>Starts the application on the given hosts.</summary>
    public Task StartSilosAsync(params int[] hosts)
    {
        var silos = Array.ConvertAll(hosts, host =>
        {
            var directory = Path.Combine(HomeOf(host), "doozer");
            var silo = new HostedSilo(_ports[host], directory, _ports, builder => builder.Configure(ConfigureStore), _secret);
            silo.Set("Orleans:ClusterId", ClusterId);
            return silo;
        });
        _silos.AddRange(silos);
        return Task.WhenAll(silos.Select(silo => silo.StartAsync()));
    }

    public async Task StopSilosAsync()
    {
        await Task.WhenAll(_silos.Select(silo => silo.DisposeAsync().AsTask()));
        _silos.Clear();
    }

    /// <summary>Runs a command that starts doozerd on the given hosts, and waits until each node serves.</summary>
    public async Task ServeAsync(string command, params int[] hosts)
    {
        foreach (var host in hosts)
        {
            var name = $"doozerd-{_starts++}";
            var log = Path.Combine(_root, $"{name}.log");
            await File.WriteAllTextAsync(log, "");
            var start = Programs.StartInfo("/bin/sh", ["-c", $"exec {command}"], _root, environment: VariablesOf(host));
            _servers.Add((ChildProcess.StartWithLog(name, start), log));
        }

        await Wait.UntilAsync(
            () =>
            {
                Assert.All(_servers, server => Assert.False(server.Process.HasExited, server.Process.LogTail()));
                return Task.FromResult(Logs.All(log => log.Contains(" serves on ", StringComparison.Ordinal)));
            },
            "every doozerd serves");
    }

    public async Task StopServersAsync()
    {
        await Task.WhenAll(_servers.Select(server => server.Process.StopAsync())).WaitAsync(TestTimes.Hang);
        foreach (var (server, log) in _servers)
        {
            NativeCode.RequireComplete(await File.ReadAllTextAsync(log), []);
            Assert.True(server.Process.ExitCode == 0, server.LogTail());
            server.Dispose();
        }

        _servers.Clear();
    }

    /// <summary>Runs a script on a host, with the variables of its silo.</summary>
    public Task<ProgramResult> RunAsync(string script, int host = 0) =>
        Programs.RunAsync("/bin/sh", ["-ec", $"cd {_root}\n{script}"], environment: VariablesOf(host));

    /// <summary>Runs a client's script, which must succeed, and returns its output.</summary>
    public async Task<string> ShellAsync(string script, int host = 0)
    {
        var secret = _secret is null ? "" : $"export DOOZER_SECRET={_secret}\n";
        var uri = string.Join('&', _ports.Select(port => $"ca=127.0.0.1:{port}"));
        script = script.Replace("/var/lib/orders", HomeOf(host), StringComparison.Ordinal);
        var result = await RunAsync($"{secret}export DOOZER_URI='doozer:?{uri}'\n{script}", host);
        Assert.True(result.ExitCode == 0, $"{script}: {result}");
        return result.Output;
    }

    public async ValueTask DisposeAsync()
    {
        _servers.ForEach(server => server.Process.Dispose());
        await StopSilosAsync();
        _logs.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private string HomeOf(int host) => Path.Combine(_root, $"app{host + 1}");

    private Dictionary<string, string> VariablesOf(int host) => new()
    {
        ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:{Path.GetDirectoryName(Programs.Doozerd)}:/usr/bin:/bin",
        ["SILO"] = $"--settings {HomeOf(host)}/appsettings.json",
        ["Orleans__Doozer__Address"] = $"127.0.0.1:{_ports[host]}",
        ["Orleans__Doozer__Temporary"] = "true",
    };
}
