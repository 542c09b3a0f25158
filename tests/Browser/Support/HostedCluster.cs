using System.Net;
using Microsoft.Playwright;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Three nodes in the test's process, which can be partitioned without privileges. The first one has a web UI.</summary>
public sealed class HostedCluster : IAsyncLifetime
{
    public const int History = 6000;

    // With its condition, this fills a transaction.
    private const int TransactionChanges = 63;
    private DoozerTestCluster? _cluster;
    private ViewerHost? _host;

    public DoozerTestCluster Cluster => _cluster!;

    /// <summary>Gets a client of the last node, which no test partitions.</summary>
    public IDoozer Client => Cluster.ClientOf(2);

    internal ViewerNode Viewer { get; } = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        Viewer.Dispose();
        await (_host?.DisposeAsync() ?? ValueTask.CompletedTask);
        await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>Starts the cluster if necessary, and returns a signed-in user. Without a browser, skips the test.</summary>
    internal async Task<Visitor> VisitAsync(Browser browser, BrowserNewContextOptions? options = null)
    {
        Browser.Require();
        _cluster ??= await DoozerTestCluster.StartAsync(3, cluster =>
        {
            cluster.StartTimeout = TestTimes.Hang;
            cluster.ConfigureNode = (_, node) =>
            {
                node.Times = TestTimes.LongElections;
                node.History = History;
            };
        });
        if (_host is null)
        {
            Viewer.Serve(Cluster.Node(0).Services);
            _host = await ViewerHost.StartAsync(
                Viewer, new() { Address = new(IPAddress.Loopback, 0), ReadWriteSecret = Site.ReadWrite });
        }

        var visitor = await Visitor.CreateAsync(browser, _host.Address, options);
        await visitor.SignInAsync(Site.ReadWrite);
        return visitor;
    }

    /// <summary>Uses up at least this many revisions by changing files in a directory.</summary>
    internal async Task WriteManyAsync(string directory, int revisions)
    {
        for (var written = 0; written < revisions; written += TransactionChanges)
        {
            var transaction = Client.If($"{directory}/absent").IsAt(Revision.Missing);
            for (var i = 0; i < TransactionChanges; i++)
            {
                transaction = transaction.Set($"{directory}/{i}", "x");
            }

            Assert.True((await transaction.CommitAsync()).Succeeded);
        }
    }
}
