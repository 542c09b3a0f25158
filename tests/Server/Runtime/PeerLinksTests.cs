using System.Net;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class PeerLinksTests
{
    /// <summary>A digit is a failed probe of that generation of the peer, and a dot is a round without a failure.</summary>
    [Theory]
    [InlineData("11", false)]
    [InlineData("111", true)]
    [InlineData("11.11", false)]
    [InlineData("1111.", false)]
    [InlineData("1112", false)]
    public void ListUnreachable_RoundsOfProbes_NeedsThreeConsecutiveFailuresOfOneIncarnation(string rounds, bool isCut)
    {
        var node = NodeId.FromRandom(new byte[10]);
        var links = new PeerLinks();

        foreach (var round in rounds)
        {
            links.RecordRound(round == '.' ? [] : [new(node, SiloAddress.New(IPAddress.Loopback, 1, round))]);
        }

        Assert.Equal(isCut, links.ListUnreachable().Contains(node.Value));
    }
}
