using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>etcd with its default settings.</summary>
internal sealed class EtcdSystem(PeerSettings settings) : PeerSystem(SystemName, settings)
{
    public const string SystemName = "etcd";

    private readonly string _etcd = Executables.FindOnPath("etcd")
        ?? throw new UsageException("etcd is not on the PATH; install Debian's etcd-server, or omit etcd from --systems");

    protected override string[] Prepare(int node, int[] clientPorts, string home)
    {
        var (client, peer) = (Url(clientPorts[node]), Url(clientPorts[node] + PortOffset));
        var members = clientPorts.Select((port, index) => $"n{index}={Url(port + PortOffset)}");
        return
        [
            _etcd, "--name", $"n{node}", "--data-dir", Path.Combine(home, $"n{node}"),
            "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", string.Join(',', members), "--initial-cluster-state", "new",
        ];
    }

    private static string Url(int port) => $"http://127.0.0.1:{port}";
}
