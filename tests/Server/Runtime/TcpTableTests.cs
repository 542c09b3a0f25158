using System.Net;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class TcpTableTests
{
    private static readonly string[] Table =
    [
        "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode",
        "   0: 0200000A:9C40 0100000A:467E 01 00000000:00000000 00:00000000 00000000     0        0 207",
        "   1: 0100000A:467E 0200000A:9C40 01 000001F4:00000000 01:00000050 0000000B     0        0 208",
        "   2: 000000FD000000000000000001000000:467E 000000FD000000000000000002000000:9C40 01 000001F4:00000000 01:00000050 "
            + "00000003     0        0 209",
    ];

    [Theory]
    [InlineData("10.0.0.1:18046", "10.0.0.2:40000", 11)]
    [InlineData("10.0.0.2:40000", "10.0.0.1:18046", 0)]
    [InlineData("10.0.0.1:18046", "10.0.0.3:40000", 0)]
    [InlineData("[fd00::1]:18046", "[fd00::2]:40000", 3)]
    public async Task CountRetransmits_SeveralConnections_ReadsOnlyTheGivenOne(string local, string remote, int expected)
    {
        var count = await TcpTable.CountRetransmitsAsync(
            Table.ToAsyncEnumerable(), IPEndPoint.Parse(local), IPEndPoint.Parse(remote));

        Assert.Equal(expected, count);
    }
}
