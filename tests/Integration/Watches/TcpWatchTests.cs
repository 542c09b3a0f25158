using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests the watch stream of the TCP transport against a real client port.</summary>
public sealed class TcpWatchTests
{
    [Fact]
    public async Task Follow_WithACredit_PushesThePage()
    {
        await using var host = await GatewayHost.StartAsync();
        var wire = await WireConnection.OpenAsync(new ServerAddress("127.0.0.1", host.Address.Port), CancellationToken.None);
        using var channel = new TcpChannel(wire, new() { FrameBytes = 1000 }, null);
        var stream = Guid.NewGuid();
        await channel.Change(new(stream, 1, [new("/f", new(host.Store.Set("/f", "1")))], []));
        List<WatchStreamReply> pushed = [];

        var last = await channel.FollowWithCredit(new(stream, TimeSpan.Zero, 10), pushed.Add).WaitAsync(TestTimes.Hang);

        Assert.Equal((1, 0), (pushed.Sum(page => page.Events.Length), last.Events.Length));
    }

    [Fact]
    public async Task Follow_HandlerOfAPushedPageThrows_FailsOnlyThatRequestAndDropsItsLaterPages()
    {
        await using var host = await GatewayHost.StartAsync();
        var wire = await WireConnection.OpenAsync(new ServerAddress("127.0.0.1", host.Address.Port), CancellationToken.None);
        using var channel = new TcpChannel(wire, new() { FrameBytes = 1000 }, null);
        var stream = Guid.NewGuid();
        var first = host.Store.Set("/f", "1");
        host.Store.Set("/f", "2");
        await channel.Change(new(stream, 1, [new("/f", new(first))], []));
        var pages = 0;

        await Assert.ThrowsAsync<FormatException>(() => channel.FollowWithCredit(new(stream, TimeSpan.Zero, 1), _ =>
        {
            pages++;
            throw new FormatException();
        }));

        Assert.Equal(DoozerErrorCode.None, (await channel.Position(DoozerRead.Local, CancellationToken.None)).Error);
        Assert.Equal(1, pages);
    }

    [Fact]
    public async Task Watch_AnotherConnectionNeverReads_ReceivesEveryChange()
    {
        // The gateway's clock never advances, so its send timeout cannot close the stalled connection.
        await using var host = await GatewayHost.StartAsync(
            services: services => services.AddKeyedSingleton<TimeProvider>(DoozerClock.ServiceKey, new FakeTimeProvider()));
        var from = host.Store.Nop();
        await using var stalled = await RawClient.ConnectAsync(host.Address, socket => socket.ReceiveBufferSize = 1024);
        var name = ByteString.CopyFrom(new byte[16]);
        var watch = new WatchCall { Stream = name, Number = 1, Added = { new WatchedPattern { Glob = "/f", From = from } } };
        await stalled.CallAsync(new() { Verb = DoozerVerb.Watch, Tag = 0, Value = watch.ToByteString() });
        var follow = new FollowCall { Stream = name, WaitMs = 5000, Limit = 1, Credit = 64 }.ToByteString();
        var options = new DoozerClientOptions { SinglePort = true, Identity = new() };
        TestCluster.UseLongTimeouts(options);
        await using var client = DoozerClient.Connect($"doozer:?ca={host.Address}", options, NullLoggerFactory.Instance);
        await using var changes = client.WatchAsync("/f", new Revision(from)).GetAsyncEnumerator();

        // The stalled connection keeps granting credit, until its unread pages exceed the socket's buffers.
        for (var i = 0; i < 3000; i++)
        {
            if (i % 65 == 0)
            {
                await stalled.SendAsync(new Protocol.Request { Verb = DoozerVerb.Follow, Tag = i + 1, Value = follow });
            }

            var revision = host.Store.Set("/f", new string('x', 1900));

            Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(TestTimes.Hang));
            Assert.Equal(revision, changes.Current.Revision.Value);
        }
    }
}
