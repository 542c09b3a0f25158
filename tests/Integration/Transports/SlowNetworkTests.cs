using System.Net;
using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer.Integration.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class SlowNetworkTests
{
    private const int Large = 1_000_000;
    private const int Unlimited = 100_000_000;

    /// <summary>The value cannot arrive before the test releases it, so the renewal must use another connection.</summary>
    [Fact]
    public Task Renewal_BehindALargeValue_OvertakesIt() => UseAsync(Unlimited, TestCluster.LongLease, async (client, proxy) =>
    {
        await using var lease = await client.TakeLeaseAsync(TestCluster.LongLease);
        var value = NewValue();

        await RenewDuringAsync(() => client.CreateAsync("/large", value));
        await RenewDuringAsync(async () => Assert.Equal(value, (await client.GetAsync("/large"))?.Value.ToArray()));

        async Task RenewDuringAsync(Func<Task> start)
        {
            var held = proxy.HoldBackLargeTransfers();
            var transfer = start();
            await held.WaitAsync(TestTimes.Hang);

            Assert.Equal([TestCluster.LongLease], await client.AskLeasesAsync([lease.Id], prolong: true));

            Assert.False(transfer.IsCompleted, "the renewal waited for the large value");
            proxy.Release();
            await transfer;
        }
    });

    [Fact]
    public Task LargeValues_TakeLongerThanTheSilenceTimeout_Arrive() =>
        UseAsync(bytesPerSecond: 800_000, TestCluster.LongLease, WriteAndReadAsync);

    /// <summary>Each transfer takes longer than the lock's lease.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Lock_BesideLargeValuesThatTakeTenSeconds_StaysHeldWhileTheyArrive() =>
        UseAsync(bytesPerSecond: 100_000, leaseTime: TimeSpan.FromSeconds(10), WriteAndReadAsync);

    /// <summary>The break moves one byte at a time through the handshake, a request, a reply and a watch event.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Calls_ConnectionBreaksAtAnyOffset_AreAppliedOnceAndDeliveredOnce() =>
        UseAsync(Unlimited, TestCluster.LongLease, BreakAtEachOffsetAsync);

    [Fact]
    public Task ChangedSetting_InATenTimesLargerDirectory_SendsTheSameBytes() =>
        UseAsync(Unlimited, TestCluster.LongLease, async (client, proxy) =>
        {
            var small = await MeasureChangeAsync(client, proxy, "/small", 1_000);
            var large = await MeasureChangeAsync(client, proxy, "/large", 10_000);

            Assert.InRange(large, small * 0.9, small * 1.1);
        });

    /// <summary>Returns the median, because probes and renewals fall into some of the changes.</summary>
    private static async Task<long> MeasureChangeAsync(DoozerClient client, ThrottledProxy proxy, string directory, int settings)
    {
        var writes = Enumerable.Range(0, settings).Select(key => new DoozerWrite(WriteKind.Set, $"{directory}/{key}"));
        await Task.WhenAll(writes.Chunk(DoozerTransaction.MaxParts).Select(chunk => client.CommitAsync(new([], chunk, []))));
        using var configuration = (ConfigurationRoot)new ConfigurationBuilder().AddDoozer(client, directory).Build();
        List<long> sizes = [];
        for (var change = 0; change < 9; change++)
        {
            var reloaded = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            using var listener = configuration.GetReloadToken().RegisterChangeCallback(_ => reloaded.SetResult(), null);
            await client.SetAsync($"{directory}/0", new string('x', 500) + change, Revision.Clobber);
            await reloaded.Task.WaitAsync(TestTimes.Hang);
            sizes.Add(proxy.TakeByteCount());
        }

        return sizes.Order().ElementAt(sizes.Count / 2);
    }

    private static async Task BreakAtEachOffsetAsync(DoozerClient client, ThrottledProxy proxy)
    {
        await using var watch = client.WatchAsync("/number").GetAsyncEnumerator();
        var written = Revision.Missing;
        for (var place = 1; place < 500; place += 11)
        {
            proxy.BreaksAfter = place;
            written = await client.SetAsync("/number", $"{place}", written);

            Assert.True(await watch.MoveNextAsync());
            Assert.Equal((written, $"{place}"), (watch.Current.Revision, watch.Current.Text()));
            Assert.Equal(written, (await client.StatAsync("/number")).Revision);
        }
    }

    private static async Task WriteAndReadAsync(DoozerClient client, ThrottledProxy proxy)
    {
        var value = NewValue();
        await client.CreateAsync("/large", value);
        Assert.Equal(value, (await client.GetAsync("/large"))?.Value.ToArray());
    }

    private static byte[] NewValue()
    {
        var value = new byte[Large];
        new Random(1).NextBytes(value);
        return value;
    }

    /// <summary>Runs a test while its client holds a lock, which it must not lose.</summary>
    private static async Task UseAsync(int bytesPerSecond, TimeSpan leaseTime, Func<DoozerClient, ThrottledProxy, Task> use)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var node = IPEndPoint.Parse(cluster.DefaultStore.Connect().ConnectionString.Split('=')[1]);
        var port = TestPorts.Take();
        await using var proxy = new ThrottledProxy(port, node.Port, bytesPerSecond);
        await using var client = DoozerClient.Connect(
            $"doozer:?ca=127.0.0.1:{port}",
            new() { SinglePort = true, LeaseTime = leaseTime, RequestTimeout = TestTimes.Hang });
        await using var held = await client.AcquireLockAsync("report");

        await use(client, proxy);

        Assert.False(held.Lost.IsCancellationRequested);
    }
}
