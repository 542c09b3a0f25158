using System.Diagnostics;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>A pod's network namespace and name resolution.</summary>
/// <param name="Namespace">The name of the network namespace.</param>
/// <param name="Address">The pod's IP address.</param>
/// <param name="Folder">The folder with its <c>hosts</c> and <c>resolv.conf</c> files.</param>
internal sealed record Sandbox(string Namespace, string Address, string Folder)
{
    /// <summary>Gets the command prefix that runs a program in the sandbox.</summary>
    public string[] Wrapper =>
    [
        "ip", "netns", "exec", Namespace, "sh", "-c",
        $"mount --bind {Folder}/hosts /etc/hosts && mount --bind {Folder}/resolv.conf /etc/resolv.conf && exec \"$@\"", "sh",
    ];

    /// <summary>Replaces the entries of <c>/etc/hosts</c>, also for programs that are running.</summary>
    public void WriteHosts(params string[] lines) =>
        File.WriteAllLines(Path.Combine(Folder, "hosts"), ["127.0.0.1 localhost", .. lines]);
}

/// <summary>A bridge on which each sandbox gets the next free address. It needs root and iproute2.</summary>
internal sealed class PodNetwork : IDisposable
{
    private const int Hosts = 250;
    private static int _count = Environment.ProcessId;
    private readonly int _number = Interlocked.Increment(ref _count) % 250;
    private readonly List<Sandbox> _sandboxes = [];
    private readonly string _root;
    private int _last;

    public PodNetwork(string root)
    {
        _root = root;
        Run($"ip link add {Bridge} address 02:00:00:00:02:fe type bridge "
            + $"&& ip addr add {Gateway}/24 dev {Bridge} && ip link set {Bridge} up");
    }

    /// <summary>Gets this process's address, which is also the sandboxes' name server.</summary>
    public string Gateway => AddressOf(254);

    private string Bridge => $"dzk{_number}";

    public string AddressOf(int host) => $"10.214.{_number}.{host}";

    /// <summary>Creates a sandbox that searches names in a Kubernetes namespace.</summary>
    public Sandbox Add(string searched)
    {
        var host = FindFreeHost();
        var name = $"{Bridge}-{host}";
        var sandbox = new Sandbox(name, AddressOf(host), Directory.CreateDirectory(Path.Combine(_root, name)).FullName);
        _sandboxes.Add(sandbox);
        Run($"""
            ip netns add {name} && ip link add {name} type veth peer name eth0 netns {name} && ip link set {name} master {Bridge} up &&
            ip -n {name} link set lo up && ip -n {name} addr add {sandbox.Address}/24 dev eth0 && ip -n {name} link set eth0 up
            """);
        sandbox.WriteHosts();
        File.WriteAllText(
            Path.Combine(sandbox.Folder, "resolv.conf"),
            $"nameserver {Gateway}\nsearch {searched}.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n");
        return sandbox;
    }

    /// <summary>Kills the processes of a sandbox, and removes its address.</summary>
    public void Remove(Sandbox sandbox)
    {
        _sandboxes.Remove(sandbox);
        Run($"{Signals.KillAllCommand(sandbox.Namespace)}; "
            + $"ip link del {sandbox.Namespace}; ip netns del {sandbox.Namespace}");
    }

    public void Dispose()
    {
        _sandboxes.ToList().ForEach(Remove);
        Run($"ip link del {Bridge}");
    }

    // Every job takes an address, so they wrap around after a long session.
    private int FindFreeHost()
    {
        _last = Enumerable.Range(_last, Hosts).Select(number => (number % Hosts) + 1)
            .First(host => !_sandboxes.Exists(sandbox => sandbox.Address == AddressOf(host)));
        return _last;
    }

    private static void Run(string script)
    {
        using Process shell = Programs.Start("/bin/sh", ["-c", script], "/");
        var error = shell.StandardError.ReadToEnd();
        shell.WaitForExit();
        Assert.True(shell.ExitCode == 0, $"{script}: {error}");
    }
}
