using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Client.Tests;

public sealed class TcpDialerTests
{
    [Fact]
    public async Task Dial_HandshakesTakeFiveSeconds_DoublesTheTimeoutUntilOneSucceeds()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var address = $"{listener.LocalEndpoint}";
        var time = new FakeTimeProvider();
        var dialer = new TcpDialer(DoozerUri.Parse($"doozer:?ca={address}"), HandshakeAsync, time) { AdaptsTimeout = true };

        foreach (var connects in (bool[])[false, false, true, false])
        {
            var (link, _) = await dialer.DialAsync(new(new(address, address), TimeSpan.Zero, NeedsRevision: false), default);
            link?.Dispose();
            Assert.Equal(connects, link is not null);
        }

        Task<TcpChannel> HandshakeAsync(WireConnection wire, CancellationToken timeout)
        {
            time.Advance(TimeSpan.FromSeconds(5));
            timeout.ThrowIfCancellationRequested();
            return Task.FromResult(new TcpChannel(wire, new(), null));
        }
    }
}
