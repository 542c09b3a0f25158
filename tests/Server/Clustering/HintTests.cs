using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Tests the hints that nodes keep about each other outside the register.</summary>
public sealed class HintTests
{
    private static readonly RegisterPeer Other = new(NodeId.Parse("OTHER"), "a:1");

    [Fact]
    public void KnownPeers_OlderOrEmptyAcceptorSet_IsIgnored()
    {
        var peers = new KnownPeers(NodeId.Parse("SELF"));
        peers.Learn(2, [Other]);

        peers.Learn(1, [peers.Self]);
        peers.Learn(3, []);

        Assert.Equal((2L, Other), (peers.Version, Assert.Single(peers.Acceptors)));
    }

    [Fact]
    public void KnownPeers_HandshakeFromANewAddress_IsUsedOnlyWithoutAMajorityAtTheKnownAddresses()
    {
        var (peers, third) = (new KnownPeers(NodeId.Parse("SELF")), new RegisterPeer(NodeId.Parse("THIRD"), "c:1"));
        peers.Learn(1, [Other, peers.Self, third]);
        peers.RecordAddress(Other.Node, "nonsense");
        peers.RecordAddress(Other.Node, "b:2");
        Assert.Equal("a:1", peers.AddressOf(Other));

        peers.MarkUnreachable(Other, "a:1");
        Assert.Equal("a:1", peers.AddressOf(Other));

        peers.MarkUnreachable(third, "c:1");
        Assert.Equal(("b:2", "c:1"), (peers.AddressOf(Other), peers.AddressOf(third)));

        peers.MarkUnreachable(Other, "b:2");
        Assert.Equal("a:1", peers.AddressOf(Other));
    }

    [Fact]
    public void KnownPeers_MoreNodesThanAClusterHas_AreNotAllRemembered()
    {
        var peers = new KnownPeers(NodeId.Parse("SELF"));
        var nodes = Enumerable.Range(0, 300).Select(i => NodeId.Parse($"N{i}")).ToList();
        nodes.ForEach(node => peers.RecordAddress(node, "new:1"));

        Assert.Equal(256, nodes.Count(node => peers.ReportedAddressOf(node) == "new:1"));
    }

    [Fact]
    public async Task Heartbeat_MoreSilosThanFitInAReply_KeepsTheNewestOfEach()
    {
        await using var cluster = await RegisterCluster.StartAsync(1);
        using var client = new RegisterClient(TimeSpan.FromMinutes(1), TimeSpan.FromMinutes(1), TimeProvider.System);
        async Task<IReadOnlyList<SiloTime>> NoteAsync(params SiloTime[] signs) => Assert.IsType<AliveReply>(
            await client.CallAsync(cluster.Nodes[0].Address, cluster.ClusterId, new HeartbeatRequest([.. signs]), default)).Alive;

        await NoteAsync([.. Enumerable.Range(1, 4200).Select(i => new SiloTime($"S{i}", i))]);
        Assert.Empty(await NoteAsync(new SiloTime("S4200", 1)));
        var kept = await NoteAsync();

        Assert.Equal(Enumerable.Range(105, 4096).Select(i => (long)i), kept.Select(sign => sign.Ticks).Order());
    }
}
