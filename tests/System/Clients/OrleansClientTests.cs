using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests a .NET application outside the cluster that connects through the Orleans gateways.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class OrleansClientTests(SharedCluster shared)
{
    [Fact]
    public async Task Client_ItsGatewaysDieOneAfterTheOther_WritesAndWatchContinueWithoutLossOrDuplicates()
    {
        var cluster = await shared.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        var start = await doozer.RevisionAsync();

        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var seen = new List<(string Path, long Revision)>();
        var watch = Task.Run(async () =>
        {
            await foreach (var change in doozer.WatchAsync("/app/*", start.Next, stop.Token))
            {
                seen.Add((change.Path, change.Revision.Value));
                if (change.Path == "/app/last")
                {
                    return;
                }
            }
        });
        var written = new List<(string Path, long Revision)>();
        for (var node = 0; node < 2; node++)
        {
            await WriteAsync(doozer, written, node);
            await cluster.Nodes[node].KillAsync();
            await WriteAsync(doozer, written, node + 10);
            cluster.Nodes[node].Start();
            await cluster.Nodes[node].WaitAsync();
        }

        written.Add(("/app/last", (await doozer.SetAsync("/app/last", "x"u8.ToArray(), Revision.Clobber)).Value));
        await watch;

        Assert.Equal(written, seen);
        Assert.Null(await doozer.GetAsync("/app/never"));
    }

    /// <summary>A client falls back to polling, which would hide a native node that cannot serialize a pushed page.</summary>
    [Fact]
    public async Task Watch_HealthyCluster_LosesNoPushedPage()
    {
        var cluster = await shared.StartAsync();
        using var log = new LogLines();
        await using var doozer = DoozerClient.Connect(cluster.Uri, new(), log);
        await using var changes = doozer.WatchAsync("/pushed", (await doozer.RevisionAsync()).Next).GetAsyncEnumerator();

        for (var i = 0; i < 3; i++)
        {
            var revision = await doozer.SetAsync("/pushed", $"{i}", Revision.Clobber);

            Assert.True(await changes.MoveNextAsync().AsTask().WaitAsync(TestTimes.Hang));
            Assert.Equal(revision, changes.Current.Revision);
        }

        Assert.DoesNotContain(log.All, line => line.Contains("did not arrive. The watches", StringComparison.Ordinal));
    }

    /// <summary>The gateway list still contains the killed node.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Clients_StartedJustAfterANodeWasKilled_GetAResponseQuickly()
    {
        var cluster = await shared.StartAsync();
        await using (var first = DoozerClient.Connect(cluster.Uri))
        {
            await first.GetAsync("/app/never");
        }

        await cluster.Nodes[0].KillAsync();

        for (var i = 0; i < 8; i++)
        {
            await using var late = DoozerClient.Connect(cluster.Uri);
            Assert.Null(await late.GetAsync("/app/never").WaitAsync(Deadline.Of(3)));
        }
    }

    [Fact]
    public async Task Writes_InFlightWhenTheLeadersGatewayDies_CompleteLongBeforeTheirTimeouts()
    {
        var limit = TimeSpan.FromMinutes(2);
        var cluster = await shared.StartAsync();
        await using var doozer = DoozerClient.Connect(
            cluster.Uri, new DoozerClientOptions { SilenceTimeout = limit, AttemptTimeout = limit, RequestTimeout = limit });
        using var stop = new CancellationTokenSource();
        var written = 0;
        var writers = Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
        {
            while (!stop.IsCancellationRequested)
            {
                await doozer.SetAsync($"/app/{writer}", "x"u8.ToArray(), Revision.Clobber);
                Interlocked.Increment(ref written);
            }
        }));
        await Wait.UntilAsync(() => Task.FromResult(Volatile.Read(ref written) > 500), "the cluster acknowledges writes");

        await cluster.Nodes[await cluster.FindLeaderAsync()].KillAsync();

        var before = Volatile.Read(ref written);
        await Wait.UntilAsync(() => Task.FromResult(Volatile.Read(ref written) > before + 100), "writes resume without the old leader");

        // This includes each writer's last write, which may have been in flight when the node was killed.
        await stop.CancelAsync();
        await writers.WaitAsync(limit / 4);
    }

    [Fact]
    public async Task Client_GivenAnotherClustersName_FailsImmediatelyWithTheReason()
    {
        await using var cluster = await DoozerdCluster.StartAsync(nodes: 1);
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client => client.UseDoozerClustering(cluster.Uri, "other").UseDoozer());
        using var host = builder.Build();
        await using var own = DoozerClient.Connect(cluster.Uri + "&cn=other");

        var error = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync().WaitAsync(TimeSpan.FromSeconds(30)));

        Assert.Matches($"{cluster.Nodes[0].Address} .*'local', not 'other'.* correct .*name", error.Message);

        // The stream retries while the cluster is unreachable, so it could wait for this cluster forever.
        var following = own.FollowAsync("/**").GetAsyncEnumerator();
        var refused = await Assert.ThrowsAsync<DoozerException>(() => following.MoveNextAsync().AsTask().WaitAsync(TimeSpan.FromSeconds(30)));
        Assert.Equal(error.Message, refused.Message);
    }

    private static async Task WriteAsync(DoozerClient doozer, List<(string Path, long Revision)> written, int round)
    {
        for (var number = 0; number < 20; number++)
        {
            var path = $"/app/{round}-{number}";
            written.Add((path, (await doozer.CreateAsync(path, "x"u8.ToArray())).Value));
        }
    }
}
