using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.Compare;

/// <summary>Debian's ZooKeeper with the timing of its sample configuration.</summary>
internal sealed class ZooKeeperSystem(PeerSettings settings) : PeerSystem(SystemName, settings)
{
    public const string SystemName = "zookeeper";

    // Its manifest lists the other libraries.
    private const string Jar = "/usr/share/java/zookeeper.jar";

    private readonly string _java = (File.Exists(Jar) ? Executables.FindOnPath("java") : null)
        ?? throw new UsageException($"{Jar} or java is missing; install Debian's zookeeper, or omit zookeeper from --systems");

    protected override string[] Prepare(int node, int[] clientPorts, string home)
    {
        var data = Directory.CreateDirectory(Path.Combine(home, $"n{node}")).FullName;
        var configuration = Path.Combine(home, $"n{node}.cfg");
        var servers = clientPorts.Select(
            (port, index) => $"server.{index + 1}=127.0.0.1:{port + PortOffset}:{port + (2 * PortOffset)}");
        File.WriteAllText(Path.Combine(data, "myid"), $"{node + 1}");
        File.WriteAllLines(
            configuration,
            [
                "tickTime=2000", "initLimit=10", "syncLimit=5", $"dataDir={data}", $"clientPort={clientPorts[node]}",
                "clientPortAddress=127.0.0.1", "admin.enableServer=false", "maxClientCnxns=0", "4lw.commands.whitelist=srvr",
                .. servers,
            ]);

        // zkServer.sh limits the heap to the same size.
        return [_java, "-Xmx1000m", "-cp", Jar, "org.apache.zookeeper.server.quorum.QuorumPeerMain", configuration];
    }
}
