using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests;

/// <summary>Tests the library's locks and leases against a client port.</summary>
public sealed class ClientPortLockTests
{
    [Fact]
    public async Task Handover_TheListConfirmsTheEntry_NeedsNoFurtherRead()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = Connect(host, new FakeTimeProvider());
        var holder = DoozerWrite.AppendedPath("/lock/a", new(1));
        host.Store.Set(holder, "");
        var reads = 0;
        host.Store.OnWatch = watch =>
        {
            if (watch.Glob != holder)
            {
                return Task.CompletedTask;
            }

            host.Store.OnRead = (read, _) =>
            {
                if (read.Consistency == ReadConsistency.Linearizable)
                {
                    Interlocked.Increment(ref reads);
                }

                return Task.CompletedTask;
            };
            return Task.FromResult(host.Store.Delete(holder));
        };

        await using var held = await client.AcquireLockAsync("a").WaitAsync(TestTimes.Hang);

        Assert.NotNull(host.Store.OnRead);
        Assert.Equal(0, reads);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Lease_OfALockOrAnEndpoint_HasAKeeperOnlyForTheLock(bool isForLock)
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = Connect(host, TimeProvider.System);

        await using var lease = await Lease.AcquireAsync(
            client, TimeSpan.FromHours(1), "owner", TimeProvider.System, default, expiresLocally: isForLock);

        Assert.Equal(isForLock, lease.Keeper is not null);
    }

    private static DoozerClient Connect(GatewayHost host, TimeProvider time) => DoozerClient.Connect(
        $"doozer:?ca={host.Address}",
        new() { SinglePort = true, UsesWatchStream = false, Identity = new(), RequestTimeout = TestTimes.Hang },
        NullLoggerFactory.Instance, time);
}
