using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class SiloConnectionsTests
{
    // With this option of Linux, a socket drops the packets that have a lower time to live.
    private const int MinimumTtl = 21;

    // The cases share one socket, because the kernel retransmits in real time.
    [SkippableFact]
    public async Task Connection_IsSilent_IsClosedOnlyIfRetransmissionsKeepFailingWhileItsHostIsReachable()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux has the table of connections");
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var sender = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await sender.ConnectAsync(listener.LocalEndpoint);
        using var receiver = await listener.AcceptSocketAsync();
        var local = (IPEndPoint)sender.LocalEndPoint!;
        var remote = (IPEndPoint)sender.RemoteEndPoint!;
        var justBlocked = new Link(local, remote);
        var blocked = new Link(local, remote);
        var hostIsDown = new Link(local, remote);
        var recovered = new Link(local, remote);

        await justBlocked.BeginCheckAsync();
        receiver.SetRawSocketOption((int)SocketOptionLevel.IP, MinimumTtl, BitConverter.GetBytes(255));
        await sender.SendAsync(new byte[1]);
        await WaitForRetransmissionAsync(local, remote);
        await blocked.SendUnansweredAsync(seconds: 1, receivesFrom: remote.Address);
        await blocked.Time.UntilSleepingAsync();
        await hostIsDown.BeginCheckAsync();
        await recovered.BeginCheckAsync();
        await WaitForRetransmissionAsync(local, remote);

        await blocked.EndCheckAsync(receivesFrom: remote.Address);
        await Wait.UntilAsync(() => blocked.IsClosed, "the blocked connection is closed");
        await justBlocked.EndCheckAsync(receivesFrom: remote.Address);
        await hostIsDown.EndCheckAsync(receivesFrom: IPAddress.None);

        // A reset ends the retransmissions without the wait for another one.
        sender.Close(timeout: 0);
        await recovered.EndCheckAsync(receivesFrom: remote.Address);
        Assert.Equal((false, false, false), (justBlocked.IsClosed, hostIsDown.IsClosed, recovered.IsClosed));
    }

    [Theory]
    [InlineData(14, false)]
    [InlineData(15, true)]
    public async Task Connection_ItsHostIsSilentToo_IsClosedAfter15Seconds(int seconds, bool isClosed)
    {
        var link = new Link(new(IPAddress.Loopback, 1), new(IPAddress.Loopback, 2));

        await link.SendUnansweredAsync(seconds, receivesFrom: IPAddress.None);

        Assert.Equal(isClosed, link.IsClosed);
    }

    private static async Task WaitForRetransmissionAsync(IPEndPoint local, IPEndPoint remote)
    {
        var before = await TcpTable.CountRetransmitsAsync(local, remote);
        await Wait.UntilAsync(async () => await TcpTable.CountRetransmitsAsync(local, remote) > before, "TCP retransmits");
    }

    // The silo discards this task, but only its completion shows that a connection stays open.
    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern Task CloseIfBlockedAsync(
        SiloConnections connections, ConnectionContext connection, IPEndPoint local, IPEndPoint remote);

    /// <summary>One silo's view of an outbound connection.</summary>
    private sealed class Link
    {
        private readonly SiloConnections _connections;
        private readonly ConnectionDelegate _accept;
        private readonly PipeConnection _outbound;
        private Task _check = Task.CompletedTask;

        public Link(IPEndPoint local, IPEndPoint remote)
        {
            var options = new SiloConnectionOptions();
            _connections = new(Time, NullLogger<SiloConnections>.Instance);
            _connections.Watch(options);
            var builders = (SiloConnectionOptions.ISiloConnectionBuilderOptions)options;
            _accept = Build(builders.ConfigureSiloInboundBuilder);
            _outbound = new() { LocalEndPoint = local, RemoteEndPoint = remote };
            _ = Build(builders.ConfigureSiloOutboundBuilder)(_outbound);
        }

        public SteppedTime Time { get; } = new();

        public bool IsClosed => _outbound.AbortReason is not null;

        public async Task SendUnansweredAsync(int seconds, IPAddress receivesFrom)
        {
            await _outbound.Transport.Output.WriteAsync(new byte[20_000]);
            for (var second = 0; second < seconds; second++)
            {
                await PassSecondAsync(receivesFrom);
                await _outbound.Transport.Output.WriteAsync(new byte[1]);
            }
        }

        public async Task BeginCheckAsync()
        {
            var remote = (IPEndPoint)_outbound.RemoteEndPoint!;
            await PassSecondAsync(remote.Address);
            _check = CloseIfBlockedAsync(_connections, _outbound, (IPEndPoint)_outbound.LocalEndPoint!, remote);
            await Time.UntilSleepingAsync();
        }

        public async Task EndCheckAsync(IPAddress receivesFrom)
        {
            await PassSecondAsync(receivesFrom);
            await _check.WaitAsync(TestTimes.Hang);
        }

        private static ConnectionDelegate Build(Action<IConnectionBuilder> configure)
        {
            var builder = new ConnectionBuilder(applicationServices: null!);
            configure(builder);
            return builder.Build();
        }

        private async Task PassSecondAsync(IPAddress receivesFrom)
        {
            Time.Advance(TimeSpan.FromSeconds(0.5));
            var inbound = new PipeConnection { RemoteEndPoint = new IPEndPoint(receivesFrom.MapToIPv6(), 1) };
            await _accept(inbound);
            await inbound.Peer.WriteAsync(new byte[1]);
            inbound.Transport.Input.AdvanceTo((await inbound.Transport.Input.ReadAsync()).Buffer.End);
            Time.Advance(TimeSpan.FromSeconds(0.5));
        }
    }
}
