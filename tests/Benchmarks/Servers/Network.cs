using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.Servers;

/// <summary>
/// The network of three nodes: loopback, or a network namespace for each node, with a delay between them and mutual TLS. Clients
/// run outside the namespaces, and reach every node without delay.
/// </summary>
internal sealed class Network : IAsyncDisposable
{
    // The same values as in link.go.
    private const int ClientHost = 4;
    private const int Mtu = 9000;

    // RFC 2544 reserves these addresses for benchmarks.
    private const string Subnet = "198.18.77.";
    private readonly string _prefix = $"dz{Environment.ProcessId}n";
    private readonly List<string> _namespaces = [];
    private LoadProcess? _link;

    private Network()
    {
    }

    public static Network Loopback { get; } = new();

    /// <summary>Gets the round trip between the nodes of each named network.</summary>
    public static IReadOnlyDictionary<string, TimeSpan> RoundTrips { get; } = new Dictionary<string, TimeSpan>
    {
        ["loopback"] = TimeSpan.Zero,
        ["zones"] = TimeSpan.FromMilliseconds(2),
        ["regions"] = TimeSpan.FromMilliseconds(60),
    };

    /// <summary>Gets the files for mutual TLS, or null on loopback.</summary>
    public Certificates? Certificates { get; private set; }

    /// <summary>Creates a network. With a delay, it needs root.</summary>
    /// <exception cref="UsageException">The network cannot be created.</exception>
    public static async Task<Network> CreateAsync(TimeSpan roundTrip, CancellationToken cancellationToken)
    {
        if (roundTrip == TimeSpan.Zero)
        {
            return Loopback;
        }

        if (!Environment.IsPrivilegedProcess)
        {
            throw new UsageException("--network: only root can create network namespaces; use sudo, or loopback");
        }

        var network = new Network();
        try
        {
            await network.ConnectAsync(roundTrip, cancellationToken);
            return network;
        }
        catch
        {
            await network.DisposeAsync();
            throw;
        }
    }

    /// <summary>Returns the address of a node.</summary>
    public string HostOf(int node) => _link is null ? "127.0.0.1" : $"{Subnet}{node + 1}";

    /// <summary>Returns a command that runs a program on a node's host, and that keeps the program's process ID.</summary>
    public string[] On(int node, string[] command) =>
        _link is null ? command : ["ip", "netns", "exec", _namespaces[node], .. command];

    public async ValueTask DisposeAsync()
    {
        Certificates?.Dispose();
        if (_link is not null)
        {
            await _link.DisposeAsync();
        }

        foreach (var name in _namespaces)
        {
            await new LoadProgram("ip", "netns", "delete", name).RunAsync(CancellationToken.None);
        }
    }

    private async Task ConnectAsync(TimeSpan roundTrip, CancellationToken cancellationToken)
    {
        var peerLoad = await PeerLoad.BuildAsync(cancellationToken);
        _link = await new LoadProgram(peerLoad, "link", _prefix).With(roundTrip).StartAsync(cancellationToken);
        var ip = new LoadProgram("ip");
        for (var host = 1; host < ClientHost; host++)
        {
            var name = $"{_prefix}{host}";
            await ip.With("netns", "add", name).RunAsync(cancellationToken);
            _namespaces.Add(name);
            await ip.With("link", "set", name, "netns", name).RunAsync(cancellationToken);
            await ip.With("-n", name, "link", "set", "lo", "up").RunAsync(cancellationToken);
            await EnableAsync(ip.With("-n", name), host);
        }

        await EnableAsync(ip, ClientHost);
        Certificates = new([.. Enumerable.Range(1, ClientHost).Select(host => $"{Subnet}{host}")]);

        async Task EnableAsync(LoadProgram inNamespace, int host)
        {
            var device = $"{_prefix}{host}";
            await inNamespace.With("address", "add", $"{Subnet}{host}/24", "dev", device).RunAsync(cancellationToken);
            await inNamespace.With("link", "set", device, "mtu", Mtu, "txqueuelen", 10_000, "up").RunAsync(cancellationToken);
        }
    }
}
