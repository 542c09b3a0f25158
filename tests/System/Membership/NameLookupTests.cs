using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests name lookups against a slow resolver.</summary>
public sealed class NameLookupTests
{
    [Fact]
    public async Task Resolve_WhileALookupHangs_SharesItAndUsesNoPoolThread()
    {
        using var answer = new ManualResetEventSlim();
        var onPoolThread = new List<bool>();
        var lookups = new NameLookups(_ =>
        {
            onPoolThread.Add(Thread.CurrentThread.IsThreadPoolThread);
            answer.Wait();
            return [IPAddress.Loopback];
        });

        var calls = Enumerable.Range(0, 10).Select(_ => lookups.ResolveAsync("db1")).ToList();
        answer.Set();

        Assert.All(await Task.WhenAll(calls), addresses => Assert.Equal([IPAddress.Loopback], addresses));
        Assert.Equal([false], onPoolThread);
    }

    [Fact]
    public async Task Resolve_AfterAFailure_LooksTheNameUpAgain()
    {
        var attempts = 0;
        var lookups = new NameLookups(
            _ => ++attempts == 1 ? throw new SocketException((int)SocketError.HostNotFound) : [IPAddress.Loopback]);

        await Assert.ThrowsAsync<SocketException>(() => lookups.ResolveAsync("db1"));

        Assert.Equal([IPAddress.Loopback], await lookups.ResolveAsync("db1"));
    }
}
