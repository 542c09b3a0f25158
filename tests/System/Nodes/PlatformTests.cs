using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Doozer.Cli.Locks;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the parts of the Windows and macOS code that can run on any system.</summary>
public sealed class PlatformTests
{
    [SkippableFact]
    public async Task Connect_NameWithBothAddressFamilies_PrefersIPv4AndFallsBackToIPv6()
    {
        using var v4 = new TcpListener(IPAddress.Loopback, TestPorts.Take());
        v4.Start();
        var port = ((IPEndPoint)v4.LocalEndpoint).Port;
        Skip.IfNot(Socket.OSSupportsIPv6, "this machine has no IPv6");
        using var v6 = new TcpListener(IPAddress.IPv6Loopback, port);
        Skip.If(Record.Exception(v6.Start) is SocketException, "this machine has no IPv6 loopback address");

        Assert.Equal(IPAddress.Loopback.MapToIPv6(), await ConnectAsync());
        v4.Stop();
        await TestPorts.UntilFreeAsync([port]);
        Assert.Equal(IPAddress.IPv6Loopback, await ConnectAsync());
        v6.Stop();
        await Wait.UntilAsync(async () => await Record.ExceptionAsync(ConnectAsync) is not null, "the listener is closed");
        Assert.Equal(SocketError.ConnectionRefused, (await Assert.ThrowsAsync<SocketException>(ConnectAsync)).SocketErrorCode);

        async Task<IPAddress> ConnectAsync()
        {
            using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            await socket.ConnectToNodeAsync([IPAddress.IPv6Loopback, IPAddress.Loopback], port, default);
            return ((IPEndPoint)socket.RemoteEndPoint!).Address.MapToIPv6();
        }
    }

    [SkippableFact]
    public async Task ProcessTree_ShellWithAChild_IsTheSameFromPsAsFromProc()
    {
        Skip.IfNot(File.Exists("/bin/ps"), "this machine has no ps");
        using var shell = Programs.Start("sh", ["-c", "sleep 600 & echo $!; wait"], Path.GetTempPath());
        try
        {
            int[] expected = [shell.Id, int.Parse((await shell.StandardOutput.ReadLineAsync())!, CultureInfo.InvariantCulture)];

            Assert.Equal(expected, ProcessTree.FromPs(shell.Id));
            Assert.Equal(expected, ProcessTree.Of(shell.Id));
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }
}
