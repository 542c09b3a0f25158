using System.Text;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Three in-memory nodes shared by all tests that leave them running. There are no background writes, so revisions are
/// predictable.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private readonly int[] _ports = TestPorts.Take(3);
    private int _names;
    private NodeListeners _listeners = null!;

    public DoozerTestCluster Cluster { get; private set; } = null!;

    /// <summary>
    /// A client that uses Orleans, or TCP with <c>DOOZER_TEST_TRANSPORT=tcp</c>, like the clients from <see cref="NewClient"/>.
    /// </summary>
    public IDoozer Client { get; private set; } = null!;

    /// <summary>The URI that lists the client port of each node.</summary>
    public string Uri => $"doozer:?{string.Join('&', _ports.Select(port => $"ca=127.0.0.1:{port}"))}";

    private static bool IsTcp => Environment.GetEnvironmentVariable("DOOZER_TEST_TRANSPORT") == "tcp";

    /// <summary>Creates a separate client that uses the transport under test.</summary>
    public DoozerClient NewClient(DoozerClientOptions? options = null, bool? isTcp = null)
    {
        options ??= new();
        options.SinglePort = isTcp ?? IsTcp;
        return options.SinglePort ? DoozerClient.Connect(Uri, options) : new DoozerClient(Cluster.ClusterClient, options);
    }

    /// <summary>A directory that no other test uses.</summary>
    public string NewDirectory() => $"/test-{Interlocked.Increment(ref _names)}";

    public async Task InitializeAsync()
    {
        Cluster = await DoozerTestCluster.StartAsync(nodes: 3, options => options.ConfigureNode = (index, node) => node.Address = $"127.0.0.1:{_ports[index]}");
        _listeners = await NodeListeners.StartAsync(Cluster, _ports);
        Client = IsTcp ? NewClient() : Cluster.Client;

        // Each node publishes its own details once, possibly after it has become a voter.
        await Cluster.UntilAsync(
            () => Cluster.Nodes.All(node => node.Store.Current.Get($"/ctl/ns/local/{node.Id}").Revision.IsFile
                && node.Store.Current.Get($"/ctl/node/{node.Id}/writable").Revision.IsFile
                && Cluster.Nodes.All(other => other.Store.Current.Revision == node.Store.Current.Revision)),
            "the nodes have not all registered");
    }

    public async Task DisposeAsync()
    {
        if (IsTcp)
        {
            await ((DoozerClient)Client).DisposeAsync();
        }

        await _listeners.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}

/// <summary>These tests run after all others, because some predict revisions or read process-wide counters.</summary>
[CollectionDefinition(Name, DisableParallelization = true)]
public sealed class ClusterTests : ICollectionFixture<SharedCluster>
{
    public const string Name = "cluster";
}

internal static class Bytes
{
    public static ReadOnlyMemory<byte> Of(string text) => Encoding.UTF8.GetBytes(text);

    public static string Text(this DoozerEntry? entry) => Encoding.UTF8.GetString(entry!.Value.Span);

    public static string Text(this DoozerEvent change) => Encoding.UTF8.GetString(change.Value.Span);
}
