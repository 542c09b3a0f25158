using System.Net;
using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests which cluster a client uses when its addresses lead to two clusters, or the cluster is replaced.</summary>
public sealed class GatewayFinderTests : IDisposable
{
    private readonly Dictionary<string, Func<Task<ClusterTable>>> _answers = [];
    private readonly LogLines _log = new();
    private readonly VirtualTime _time = new();
    private string? _greets;

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Find_AddressesLeadToTwoClusters_ReportsTheClusterOfEachAddress()
    {
        Answer("one", "a", "c");
        Answer("two", "b");

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => Finder("a", "b", "c").FindAsync(default));

        Assert.Contains("a, c to one; b to two", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Find_SomeAddressesAreSilentDownOrNew_UsesTheClusterOfTheOthers()
    {
        Answer("one", "a");
        _answers["b"] = () => new TaskCompletionSource<ClusterTable>().Task;
        _answers["c"] = () => Task.FromException<ClusterTable>(new IOException("that node has not joined a cluster yet"));

        var found = Finder("a", "b", "c").FindAsync(default);
        await _time.PassAsync(new ConnectionSettings(IsOnDemand: true).SurveyTime);

        Assert.Equal("one", (await found.WaitAsync(TestTimes.Hang)).ClusterId);
    }

    [Fact]
    public async Task FindAgain_AnotherClusterAppears_KeepsTheClusterAndLogsOnce()
    {
        Answer("one", "a");
        _answers["b"] = Refuse;
        var finder = Finder("a", "b");
        await finder.FindAsync(default);

        Answer("two", "b");
        for (var refresh = 0; refresh < 6; refresh++)
        {
            Assert.Equal("one", (await finder.FindAsync(default)).ClusterId);
        }

        _answers["a"] = Refuse;
        await Assert.ThrowsAsync<IOException>(() => finder.FindAsync(default));
        Assert.Contains("b to two; a to one", Assert.Single(_log.Of("finder")), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task FindAgain_ClusterWasReplaced_UsesTheNewOneOnlyIfAllowed(bool continues)
    {
        Answer("one", "a", "b");
        var finder = Finder(continues, "a", "b");
        await finder.FindAsync(default);

        Answer("two", "a", "b");

        if (continues)
        {
            Assert.Equal("two", (await finder.FindAsync(default)).ClusterId);
        }
        else
        {
            await Assert.ThrowsAsync<OrleansConfigurationException>(() => finder.FindAsync(default));
        }
    }

    [Fact]
    public async Task Find_ClusterWasRecovered_PrefersTheNewClusterToTheSupersededOne()
    {
        const string Recovered = "one~7";
        Answer("one", "a", "b");
        var before = Finder(continues: true, "a", "b");
        await before.FindAsync(default);

        Answer(Recovered, "b");

        Assert.Equal(Recovered, (await Finder("a", "b").FindAsync(default)).ClusterId);
        _answers["a"] = Refuse;
        Assert.Equal(Recovered, (await before.FindAsync(default)).ClusterId);

        // A client that has seen the new cluster must not use old nodes that return while the new cluster is down.
        Answer("one", "a", "b");
        await Assert.ThrowsAsync<NodeNotReadyException>(() => before.FindAsync(default));
        Assert.Empty(_log.Of("finder"));
    }

    [Fact]
    public async Task Find_ClientReadsNoRevisions_AcceptsEveryReplacement()
    {
        var finder = new GatewayFinder([new("a", "a")], clusterName: null, ProbeNode, _log.CreateLogger("finder"), _time);
        foreach (var cluster in (string[])["one", "two", "three"])
        {
            Answer(cluster, "a");

            Assert.Equal(cluster, (await finder.FindAsync(default)).ClusterId);
        }
    }

    /// <summary>Orleans reconnects automatically to a former gateway address.</summary>
    [Fact]
    public async Task Gateway_NowBelongsToAnotherCluster_IsRefused()
    {
        Answer("one", "a", "b");
        var finder = Finder("a", "b");
        await finder.FindAsync(default);
        var gateway = new IPEndPoint(IPAddress.Loopback, 5);
        await finder.VerifyGatewayAsync(gateway, default);

        _answers["b"] = () => Task.FromResult(new ClusterTable("two", "local", [new Uri("gwy.tcp://127.0.0.1:5/0")], []));
        _time.Advance(TimeSpan.FromSeconds(2));

        await Assert.ThrowsAsync<IOException>(() => finder.VerifyGatewayAsync(gateway, default));
        await finder.VerifyGatewayAsync(new IPEndPoint(IPAddress.Loopback, 6), default);
    }

    /// <summary>
    /// A process that starts on a busy machine is slow, and would never get a reply if each attempt started over.
    /// </summary>
    [Fact]
    public async Task Find_ReplyArrivesAfterTheAttempt_IsUsedByTheNextAttempt()
    {
        var questions = 0;
        var answer = new TaskCompletionSource<ClusterTable>();
        _answers["a"] = () =>
        {
            questions++;
            return answer.Task;
        };
        var finder = Finder("a");
        var first = finder.FindAsync(default);
        await _time.PassAsync(TimeSpan.FromSeconds(2));
        await Assert.ThrowsAsync<IOException>(() => first.WaitAsync(TestTimes.Hang));

        answer.SetResult(new("one", "local", [], []));

        Assert.Equal(("one", 1), ((await finder.FindAsync(default)).ClusterId, questions));
    }

    /// <summary>One of three nodes is running, and it cannot supply the addresses of the others.</summary>
    [Fact]
    public async Task Find_OnlyAMinorityRuns_BlamesTheOthersAndNoAddress()
    {
        _answers["b"] = Refuse;
        _answers["a"] = () => new TaskCompletionSource<ClusterTable>().Task;
        _greets = "a";

        var finding = Finder("a", "b").FindAsync(default);
        await _time.PassAsync(TimeSpan.FromSeconds(2));

        var error = await Assert.ThrowsAsync<NodeNotReadyException>(() => finding.WaitAsync(TestTimes.Hang));
        Assert.Matches("^a: [^;]*no quorum; b: connection refused$", error.Message);
    }

    private static Task<ClusterTable> Refuse() => Task.FromException<ClusterTable>(new IOException("connection refused"));

    private void Answer(string cluster, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            _answers[node] = () => Task.FromResult(new ClusterTable(cluster, "local", [], []));
        }
    }

    private Task<ClusterTable> ProbeNode(NodeAddress node, Action greeted)
    {
        if (node.Name == _greets)
        {
            greeted();
        }

        return _answers[node.Name]();
    }

    private GatewayFinder Finder(params string[] nodes) => Finder(continues: true, nodes);

    private GatewayFinder Finder(bool continues, params string[] nodes) => new(
        [.. nodes.Select(node => new NodeAddress(node, node))], clusterName: null, ProbeNode, _log.CreateLogger("finder"), _time)
    {
        GetRevisionAsync = (_, _) => Task.FromResult(new Revision(continues ? 1 : 0)),
    };
}
