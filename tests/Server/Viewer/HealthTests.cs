using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.TestingHost;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(Alone))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class HealthTests
{
    [Fact]
    public async Task Checks_OfANodeThatServes_PassByName()
    {
        await using var cluster = await StableCluster.StartAsync(1);
        await using var site = await Site.StartAsync(cluster.Node(0), time: new FakeTimeProvider());
        Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/readyz"));
        Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/livez"));
        Assert.Equal(
            (HttpStatusCode.OK, "[+]silo ok\n[+]joined ok\n[+]leader ok\n[+]quorum ok\n[+]writes ok\n[+]disk ok\n[+]caught-up ok\n[+]certificate ok\nreadyz check passed\n"),
            await AskAsync(site, "/readyz?verbose"));
        Assert.Equal((HttpStatusCode.OK, "[+]loop ok\nlivez check passed\n"), await AskAsync(site, "/livez?verbose"));
    }

    [Fact]
    public async Task Checks_IdleConnectionsExhaustTheLimit_StillRespond()
    {
        await using var cluster = await StableCluster.StartAsync(1);
        await using var site = await Site.StartAsync(cluster.Node(0));
        var silent = new List<TcpClient>();
        try
        {
            for (var i = 0; i <= ViewerHost.MaxConnections; i++)
            {
                silent.Add(new());
                await silent[i].ConnectAsync(IPAddress.Loopback, site.Address.Port);
            }

            Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/livez"));
            Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/readyz"));
        }
        finally
        {
            silent.ForEach(client => client.Dispose());
        }
    }

    [Fact]
    public async Task Checks_WithoutASilo_AreAliveButNotReady()
    {
        await using var cluster = await StableCluster.StartAsync(1);
        await using var site = await Site.StartAsync(cluster.Node(0));
        site.Shown.Pause(ViewerNode.Starting, "it looks for its cluster");
        Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/livez"));
        var (status, text) = await AskAsync(site, "/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, status);
        Assert.Contains("[-]silo failed: it looks for its cluster\n", text, StringComparison.Ordinal);
        Assert.Contains("[-]writes failed: the node is not ready\n", text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await site.GetAsync("/")).StatusCode);
    }

    [Fact]
    public async Task Checks_CertificateExpired_IsNotReady()
    {
        using var authority = new TestCertificateAuthority();
        using var shown = new ViewerNode();
        await using var host = await ViewerHost.StartAsync(shown, new() { Address = new(IPAddress.Loopback, 0), Cluster = authority.Certify(days: -1) });
        using var prober = new HttpClient { BaseAddress = host.Address };

        using var answer = await prober.GetAsync(new Uri("/readyz", UriKind.Relative));

        Assert.Contains("[-]certificate failed: this node's certificate expired on ", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Checks_WhenTheQuorumIsLost_AreAliveButNotReady()
    {
        var time = new ExtendedTimeouts();
        await using var voters = await StableCluster.StartAsync(
            3, (index, node) => node.MaxStoreBytes = index == 2 ? 1 : node.MaxStoreBytes, time);
        await using var site = await Site.StartAsync(voters.Node(0), time: time);
        Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/readyz"));
        await RequireOneNodeOverMemoryLimitAsync(site, voters.Node(2));
        time.IsEnabled = false;
        await voters.StopNodeAsync(1);
        await voters.StopNodeAsync(2);

        // The last read's result is cached for a second. Until it expires, only the leader check can fail.
        (HttpStatusCode Status, string Text) answer = default;
        await Wait.UntilAsync(
            async () =>
            {
                answer = await AskAsync(site, "/readyz?verbose");
                return answer.Text.Contains("[-]quorum", StringComparison.Ordinal);
            },
            "the quorum check fails");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.Status);
        Assert.Contains("[-]quorum failed: no majority", answer.Text, StringComparison.Ordinal);
        Assert.Contains("[+]joined ok\n", answer.Text, StringComparison.Ordinal);
        Assert.EndsWith("readyz check failed\n", answer.Text, StringComparison.Ordinal);
        Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(site, "/livez"));

        // The page still shows this node's local data.
        await site.GetJsonAsync("/api/tree?fresh=false");
        var nodes = (await site.GetJsonAsync("/api/cluster")).GetProperty("nodes").EnumerateArray().ToList();
        Assert.Equal(3, nodes.Count);
        Assert.Equal(2, nodes.Count(node => !node.GetProperty("reachable").GetBoolean() && node.GetProperty("voter").GetBoolean()));

        // All endpoints report the same outage. A first-time observer cannot know when it started.
        var cluster = await site.GetJsonAsync("/api/cluster");
        Assert.Equal("stopped", cluster.GetProperty("standing").GetString());
        Assert.StartsWith("Writes are unavailable: ", cluster.GetProperty("sentence").GetString(), StringComparison.Ordinal);
        Assert.StartsWith("NO QUORUM: 1 of 3 voters reachable", cluster.GetProperty("summary").GetString(), StringComparison.Ordinal);
        Assert.Equal(2, cluster.GetProperty("nodes").EnumerateArray().Count(node => node.TryGetProperty("awaySince", out _)));
        var metrics = (await AskAsync(site, "/metrics")).Text;
        Assert.Matches("""\ndoozer_voters_missing\{[^}]*\} 2[ \n]""", metrics);
        Assert.Matches("""\ndoozer_writable\{[^}]*\} 0[ \n]""", metrics);
    }

    /// <summary>Asserts that a store that exceeds one node's memory limit affects only that node.</summary>
    private static async Task RequireOneNodeOverMemoryLimitAsync(Site site, DoozerTestNode small)
    {
        var cluster = await site.GetJsonAsync("/api/cluster");
        Assert.Equal("warning", cluster.GetProperty("standing").GetString());
        Assert.Matches("can write.*no other node may fail.* memory .*restart ", cluster.GetProperty("sentence").GetString());
        Assert.Matches("too little memory.* [0-9]+ bytes.* takes 1 ", cluster.GetProperty("nextStep").GetString());
        Assert.False(site.Shown.State.Serving!.Health.AreWritesUnavailable);

        // Clients connected to that node are not affected either.
        Assert.Equal(DoozerErrorCode.None, (await small.Store.WriteAsync(new(small.Store.NewRequestId(), WriteKind.Set, "/f", default, Revision.Clobber), default)).Error);

        await using var crowded = await Site.StartAsync(small);
        Assert.Equal((HttpStatusCode.OK, "ok"), await AskAsync(crowded, "/readyz"));
        Assert.Matches(@"\[!\]writes warns: .* has too little memory: ", (await AskAsync(crowded, "/readyz?verbose")).Text);
    }

    private static async Task<(HttpStatusCode Status, string Text)> AskAsync(Site site, string address)
    {
        using var response = await site.GetAsync(address);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
