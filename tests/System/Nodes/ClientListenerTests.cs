extern alias doozerd;

using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Server;
using Orleans.Doozer.Viewer;
using doozerd::Doozer.Silo;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the listener that serves startup status while a node waits for its peers.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ClientListenerTests
{
    [Fact]
    public async Task Status_NodeWaitsForOthers_ReportsWhatItWaitsForUntilClosed()
    {
        var port = TestPorts.TakeForDoozerd(1)[0];
        var settings =
            SiloCommandLine.Read(SiloCommandLine.Create().Parse(["-l", $"127.0.0.1:{port}", "--memory"]), TestSettings.Of());
        using var identity = NodeIdentity.Open(new DoozerOptions { InMemory = true });
        using var shown = new ViewerNode();
        var time = new FakeTimeProvider();
        var log = new ConcurrentQueue<string>();

        // The node must start even if this listener fails.
        var thief = new TcpListener(IPAddress.Loopback, port);
        thief.Start();
        await using var clients = new ClientListener(settings, _ => { });
        var startup = StartupReporter.CreateStartupState(
            settings, identity.Self, () => null, () => false, "looking for its cluster at db2:8046");
        await using var reporter = new StartupReporter(settings, startup, clients, shown, time, log.Enqueue);
        await Wait.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(5));
                return Task.FromResult(!log.IsEmpty);
            },
            "the node reports that it cannot listen");
        thief.Dispose();
        await Wait.UntilAsync(() => SendForeignProtocolAsync(port, time), "the listener is open");

        var uri = $"doozer:?ca=127.0.0.1:{port}";
        Assert.Contains(
            ": looking for its cluster at db2:8046\nNO QUORUM: no node serves", (await Programs.RunAsync(Programs.Doozer, ["status"], uri: uri)).Output, StringComparison.Ordinal);
        Assert.Contains("(not ready: looking for", (await Programs.RunAsync(Programs.Doozer, ["get", "/x"], uri: uri)).Error, StringComparison.Ordinal);
        await reporter.DisposeAsync();
        await clients.StopAsync(default);
        Assert.Contains("connection refused", (await Programs.RunAsync(Programs.Doozer, ["status"], uri: uri)).Error, StringComparison.Ordinal);
        Assert.Contains("cannot serve startup status on 127.0.0.1:", Assert.Single(log), StringComparison.Ordinal);
    }

    /// <summary>Sends bytes of another protocol and expects to be disconnected.</summary>
    private static async Task<bool> SendForeignProtocolAsync(int port, FakeTimeProvider time)
    {
        time.Advance(TimeSpan.FromSeconds(2));
        using var stranger = new TcpClient();
        try
        {
            await stranger.ConnectAsync(IPAddress.Loopback, port);
        }
        catch (SocketException)
        {
            return false;
        }

        var stream = stranger.GetStream();
        await stream.WriteAsync("GET / HTTP/1.1\r\n\r\n"u8.ToArray());
        try
        {
            await stream.CopyToAsync(Stream.Null);
        }
        catch (IOException)
        {
            // The listener closed the connection before it had read everything.
        }

        return true;
    }
}
