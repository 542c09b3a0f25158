using System.ComponentModel;
using System.Diagnostics;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.SystemTests;

/// <summary>Indicates that network namespaces are unavailable on this machine.</summary>
internal sealed class NoNetworkException(string reason) : Exception(reason);

/// <summary>
/// Gives each node a network namespace. A bridge connects the namespaces and this process, which can always reach them.
/// </summary>
/// <remarks>
/// A direction is blocked by giving the sender a nonexistent MAC address for the receiver. Packets are then dropped silently, as
/// on a broken link. This requires only iproute2 and root. Blocking single ports also requires nftables.
/// </remarks>
internal sealed class NetworkLab : IDisposable
{
    public const int Port = 8046;
    private const string NobodysAddress = "02:00:00:00:00:00";
    private readonly string _name = $"dz{Environment.ProcessId}";
    private readonly string _net = $"10.213.{(Environment.ProcessId % 250) + 1}";
    private readonly int _nodes;
    private int _disposed;

    public NetworkLab(int nodes)
    {
        _nodes = nodes;
        AppDomain.CurrentDomain.ProcessExit += OnExit;
        try
        {
            Ip([], [$"link add {_name} type bridge", $"addr add {_net}.254/24 dev {_name}", $"link set {_name} up"]);
            for (var i = 0; i < nodes; i++)
            {
                Ip([], [
                    $"netns add {Namespace(i)}",
                    $"link add {_name}v{i} type veth peer name eth0 address {HardwareAddress(i)} netns {Namespace(i)}",
                    $"link set {_name}v{i} master {_name} up",
                ]);
                Ip(In(i), ["link set lo up", $"addr add {Addresses[i].Host}/24 dev eth0", "link set eth0 up"]);
            }

            Heal();
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>Gets the client address of each node.</summary>
    public IReadOnlyList<ServerAddress> Addresses =>
        [.. Enumerable.Range(0, _nodes).Select(i => new ServerAddress($"{_net}.{i + 1}", Port))];

    /// <summary>Returns the command prefix that executes a program in a node's namespace.</summary>
    public IReadOnlyList<string> Wrapper(int node) => ["ip", "netns", "exec", Namespace(node)];

    /// <summary>Drops all traffic in the given directions until <see cref="Heal"/> is called.</summary>
    public void Cut(IEnumerable<(int From, int To)> directions)
    {
        foreach (var group in directions.GroupBy(direction => direction.From))
        {
            Ip(In(group.Key), [.. group.Select(direction => Neighbour(direction.To, NobodysAddress))]);
        }
    }

    public void Heal()
    {
        for (var i = 0; i < _nodes; i++)
        {
            Ip(In(i), [.. Enumerable.Range(0, _nodes).Where(other => other != i).Select(other => Neighbour(other, HardwareAddress(other)))]);
        }
    }

    /// <summary>
    /// Drops both directions of the connections that each <c>From</c> opens, or has opened, to some ports of its <c>To</c>. This
    /// replaces the earlier call's blocks, and is independent of <see cref="Heal"/>.
    /// </summary>
    public void BlockPorts(IReadOnlyList<(int From, int To)> connections, int[] ports)
    {
        var set = $"{{ {string.Join(", ", ports)} }}";
        for (var node = 0; node < _nodes; node++)
        {
            var requests = connections.Where(each => each.To == node).Select(each => $"{Addresses[each.From].Host} tcp dport");
            var replies = connections.Where(each => each.From == node).Select(each => $"{Addresses[each.To].Host} tcp sport");
            var rules = "add table ip lab\nadd chain ip lab ports { type filter hook input priority 0; }\nflush table ip lab\n"
                + string.Concat(requests.Concat(replies).Select(match => $"add rule ip lab ports ip saddr {match} {set} drop\n"));
            if (Run("ip", ["netns", "exec", Namespace(node), "nft", "-f", "-"], rules) is { Length: > 0 } error)
            {
                throw new NoNetworkException($"ports cannot be blocked here (that needs nftables): {error}");
            }
        }
    }

    public void UnblockPorts() => BlockPorts([], []);

    /// <summary>Aborts a node's ends of its TCP connections with another node.</summary>
    public void ResetConnections(int node, int peer)
    {
        if (Run("ss", ["--net", Namespace(node), "--kill", "--tcp", "dst", Addresses[peer].Host]) is { Length: > 0 } error)
        {
            throw new NoNetworkException($"connections cannot be reset here: {error}");
        }
    }

    /// <summary>Limits the bandwidth of all traffic to a node until <see cref="Unthrottle"/> is called.</summary>
    public void Throttle(int node, int megabitsPerSecond) =>
        Tc($"qdisc add dev {_name}v{node} root tbf rate {megabitsPerSecond}mbit burst 64kb latency 100ms");

    public void Unthrottle(int node) => Tc($"qdisc del dev {_name}v{node} root");

    /// <summary>Checks whether one node can connect to another's Doozer port.</summary>
    public bool CanConnect(int from, int to)
    {
        var dial = $"exec 3<>/dev/tcp/{Addresses[to].Host}/{Port}";
        using var process = Process.Start("ip", ["netns", "exec", Namespace(from), "timeout", "1", "bash", "-c", dial]);
        process.WaitForExit();
        return process.ExitCode == 0;
    }

    /// <summary>Deletes the network and kills the processes that still run in it.</summary>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _disposed, 1) != 0)
        {
            return;
        }

        AppDomain.CurrentDomain.ProcessExit -= OnExit;
        for (var i = 0; i < _nodes; i++)
        {
            // Deleting a namespace also deletes its veth pair. Errors for resources that were never created are ignored.
            Run("sh", ["-c", $"{Signals.KillAllCommand(Namespace(i))}; ip netns del {Namespace(i)}"]);
        }

        Run("ip", ["link", "del", _name]);
    }

    private static string HardwareAddress(int node) => $"02:00:00:00:01:{node:x2}";

    private string Namespace(int node) => $"{_name}-{node}";

    private string[] In(int node) => ["-n", Namespace(node)];

    private string Neighbour(int node, string hardwareAddress) =>
        $"neigh replace {Addresses[node].Host} lladdr {hardwareAddress} dev eth0 nud permanent";

    private static void Ip(string[] options, string[] lines)
    {
        if (Run("ip", [.. options, "-batch", "-"], string.Join('\n', lines) + "\n") is { Length: > 0 } error)
        {
            throw new NoNetworkException($"network namespaces cannot be created here (they need root and iproute2): {error}");
        }
    }

    private static void Tc(string arguments)
    {
        if (Run("tc", arguments.Split(' ')) is { Length: > 0 } error)
        {
            throw new NoNetworkException($"a link cannot be throttled here (it needs the kernel's tbf queue): {error}");
        }
    }

    /// <summary>Runs a command and waits for it to exit.</summary>
    /// <returns>The error output, which is empty on success.</returns>
    private static string Run(string program, string[] arguments, string input = "")
    {
        try
        {
            using var process = Programs.Start(program, arguments, Path.GetTempPath());
            process.StandardInput.Write(input);
            process.StandardInput.Close();
            var error = process.StandardError.ReadToEnd();
            process.WaitForExit();
            return process.ExitCode == 0 ? "" : error.Length > 0 ? error.ReplaceLineEndings(" ").Trim() : $"{program} ended with {process.ExitCode}";
        }
        catch (Win32Exception exception)
        {
            return exception.Message;
        }
    }

    private void OnExit(object? sender, EventArgs e) => Dispose();
}
