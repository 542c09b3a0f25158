using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the watch stream of the TCP transport against a real client port.</summary>
public sealed class TcpWatchTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Follow_ByTheNodesVersion_GrantsACreditOnlyIfItIsSupported(bool supportsCredit)
    {
        await using var host = await GatewayHost.StartAsync();
        var wire = await WireConnection.OpenAsync(new ServerAddress("127.0.0.1", host.Address.Port), CancellationToken.None);
        using var channel = new TcpChannel(wire, new() { FrameBytes = 1000, SupportsCredit = supportsCredit }, null);
        var stream = Guid.NewGuid();
        await channel.Change(new(stream, 1, [new("/f", new(host.Store.Set("/f", "1")))], []));

        var page = await channel.FollowWithCredit(new(stream, TestTimes.Hang, 10)).WaitAsync(TestTimes.Hang);

        Assert.Single(page.Reply.Events);
        Assert.Equal(supportsCredit, page.ReadPushed is not null);
    }

    [Fact]
    public async Task Watch_SmallAndLargeChangesBeyondTheCredit_DeliversEachOnceAndInOrder()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = DoozerClient.Connect(
            $"doozer:?ca={host.Address}",
            new() { SinglePort = true, Identity = new(), RequestTimeout = TestTimes.Hang },
            NullLoggerFactory.Instance);
        await using var changes = client.WatchAsync("/f", new Revision(host.Store.Nop())).GetAsyncEnumerator();

        for (var i = 1; i <= 120; i++)
        {
            var revision = host.Store.Set("/f", new string('x', i % 50 == 0 ? 10_000 : 1));

            Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(TestTimes.Hang));
            Assert.Equal(revision, changes.Current.Revision.Value);
        }
    }
}
