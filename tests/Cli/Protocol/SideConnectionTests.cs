using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class SideConnectionTests : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private readonly TaskCompletionSource _ownerClosed = new();
    private readonly VirtualTime _time = new();
    private readonly SideConnection _side;

    public SideConnectionTests()
    {
        _listener.Start();
        var address = new ServerAddress("127.0.0.1", ((IPEndPoint)_listener.LocalEndpoint).Port);
        _side = new(token => WireConnection.OpenAsync(address, token), _ownerClosed.Task, _time);
    }

    public void Dispose()
    {
        _ownerClosed.TrySetResult();
        _listener.Dispose();
    }

    [Fact]
    public async Task Get_ManyRequests_ShareOneConnectionThatClosesWithItsOwner()
    {
        var all = await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => _side.GetAsync()));
        var shared = Assert.Single(all.Distinct());

        _ownerClosed.SetResult();

        await shared.Closed.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Get_AfterTheReuseTime_ReplacesTheConnectionAndLetsItsRequestsFinish()
    {
        var first = await _side.GetAsync();

        _time.Advance(SideConnection.ReuseTime);

        Assert.NotSame(first, await _side.GetAsync());
        Assert.True(first.IsOpen);
        _time.Advance(SideConnection.Timeout);
        await first.Closed.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task Get_ConnectionHasClosed_OpensAnother()
    {
        (await _side.GetAsync()).Dispose();

        Assert.True((await _side.GetAsync()).IsOpen);
    }
}
