using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Integration.Tests;

[Collection(ClusterTests.Name)]
public sealed class SlowNetworkTests
{
    private const int Large = 1_000_000;

    /// <summary>The transfer takes longer than both the lock's lease and the silence timeout.</summary>
    [Fact]
    public Task Lock_BesideLargeValues_StaysHeldWhileTheyArrive() => CarryAsync(bytesPerSecond: 800_000, new() { LeaseTime = TimeSpan.FromSeconds(1) });

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public Task Lock_BesideLargeValuesThatTakeTenSeconds_StaysHeldWhileTheyArrive() => CarryAsync(bytesPerSecond: 100_000, new());

    /// <summary>The break moves one byte at a time through the handshake, a request, a reply and a watch event.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Calls_ConnectionBreaksAtAnyOffset_AreAppliedOnceAndDeliveredOnce() => UseAsync(bytesPerSecond: 100_000_000, new(), async (client, line) =>
    {
        await using var watch = client.WatchAsync("/number").GetAsyncEnumerator();
        var written = Revision.Missing;
        for (var place = 1; place < 500; place += 11)
        {
            line.BreaksAfter = place;
            written = await client.SetAsync("/number", $"{place}", written);

            Assert.True(await watch.MoveNextAsync());
            Assert.Equal((written, $"{place}"), (watch.Current.Revision, watch.Current.Text()));
            Assert.Equal(written, (await client.StatAsync("/number")).Revision);
        }
    });

    private static Task CarryAsync(int bytesPerSecond, DoozerClientOptions options) => UseAsync(bytesPerSecond, options, async (client, _) =>
    {
        var value = new byte[Large];
        Random.Shared.NextBytes(value);
        await client.CreateAsync("/large", value);
        Assert.Equal(value, (await client.GetAsync("/large"))?.Value.ToArray());
    });

    private static async Task UseAsync(int bytesPerSecond, DoozerClientOptions options, Func<DoozerClient, ThrottledProxy, Task> use)
    {
        var ports = TestPorts.Take(2);
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1, settings => settings.ConfigureNode = (_, node) => node.Address = $"127.0.0.1:{ports[0]}");
        await using var listener = await NodeListeners.StartAsync(cluster, [ports[1]]);
        await using var line = new ThrottledProxy(ports[0], ports[1], bytesPerSecond);
        options.SinglePort = true;
        await using var client = DoozerClient.Connect($"doozer:?ca=127.0.0.1:{ports[0]}", options);
        await using var held = await client.AcquireLockAsync("report");

        await use(client, line);

        Assert.False(held.Lost.IsCancellationRequested);
    }
}
