using System.Text;
using Orleans.Doozer.Testing;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Three nodes in memory for all tests that leave them running. Nothing writes by itself, so revisions can be
/// predicted.</summary>
public sealed class SharedCluster : IAsyncLifetime
{
    private readonly int[] _ports = TestPorts.Take(3);
    private int _names;
    private DoorsOfNodes _doors = null!;

    public DoozerTestCluster Cluster { get; private set; } = null!;

    /// <summary>Through Orleans; with <c>DOOZER_TEST_DOOR=tcp</c> through Doozer's own port, as all clients of <see cref="NewClient"/>.</summary>
    public IDoozer Client { get; private set; } = null!;

    /// <summary>Doozer's own port of each node.</summary>
    public string Uri => $"doozer:?{string.Join('&', _ports.Select(port => $"ca=127.0.0.1:{port}"))}";

    private static bool IsTcp => Environment.GetEnvironmentVariable("DOOZER_TEST_DOOR") == "tcp";

    /// <summary>A client of its own, by the door under test.</summary>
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
        _doors = await DoorsOfNodes.StartAsync(Cluster, _ports);
        Client = IsTcp ? NewClient() : Cluster.Client;

        // The nodes write about themselves once, also after they vote.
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

        await _doors.DisposeAsync();
        await Cluster.DisposeAsync();
    }
}

/// <summary>These run when all others have ended: some predict revisions, or look at what the whole process counts.</summary>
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
