using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>etcd with its default settings, except that it keeps only as many revisions as Doozer.</summary>
internal sealed class EtcdSystem(PeerSettings settings) : PeerSystem(SystemName, settings)
{
    public const string SystemName = "etcd";

    private readonly string _etcd = Executables.FindOnPath("etcd")
        ?? throw new UsageException("etcd is not on the PATH; install Debian's etcd-server, or omit etcd from --systems");

    protected override string[] Prepare(int node, int[] clientPorts, string home)
    {
        var (client, peer) = (Url(node, clientPorts[node]), Url(node, clientPorts[node] + PortOffset));
        var members = clientPorts.Select((port, index) => $"n{index}={Url(index, port + PortOffset)}");
        return
        [
            _etcd, "--name", $"n{node}", "--data-dir", Path.Combine(home, $"n{node}"),
            "--listen-client-urls", client, "--advertise-client-urls", client,
            "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
            "--initial-cluster", string.Join(',', members), "--initial-cluster-state", "new",
            "--auto-compaction-mode", "revision", "--auto-compaction-retention", "100000",
            .. TlsOptions("--"), .. TlsOptions("--peer-"),
        ];
    }

    private string[] TlsOptions(string prefix) => Network.Certificates is { } files
        ? [$"{prefix}trusted-ca-file={files.Ca}", $"{prefix}cert-file={files.Certificate}", $"{prefix}key-file={files.Key}",
            $"{prefix}client-cert-auth"]
        : [];

    private string Url(int node, int port) =>
        $"{(Network.Certificates is null ? "http" : "https")}://{Network.HostOf(node)}:{port}";
}
