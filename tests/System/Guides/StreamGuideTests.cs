using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Doozer.SystemTests.Documentation;
using Orleans.Doozer.SystemTests.Embedded;
using Orleans.Streams;

namespace Orleans.Doozer.SystemTests.Guides;

/// <summary>Follows the streams guide with a silo that calls <c>UseEmbeddedDoozer</c>, and an Orleans client.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamGuideTests
{
    private const string Page = "docs/guides/streams.md";

    [UnixFact("sh")]
    public async Task FailedEvent_RunbookIsFollowed_IsReadAndThenDiscardedOrDeliveredAgain()
    {
        using var root = new ScratchDirectory();
        var port = HostedSilo.TakePorts(1)[0];
        await using var silo = new HostedSilo(port, root.Below("data"), [], builder => builder
            .AddDoozerStreams("events", streams => streams.MaxAttempts = 1).Services
            .Configure<StreamPullingAgentOptions>(
                "events", agent => agent.MaxEventDeliveryTime = TimeSpan.FromMilliseconds(100)));
        Snippets.AddStreamHealthCheck(silo.Builder);
        await silo.StartAsync();
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var metrics = new Uri($"http://127.0.0.1:{port + 5_000}/metrics");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        Snippets.AddStreamsToAClient(builder, silo.Uri);
        using var client = builder.Build();
        await client.StartAsync();
        var stream = client.Services.GetRequiredService<IClusterClient>().GetStreamProvider("events")
            .GetStream<string>("notes", "north");
        var received = new ConcurrentQueue<string>();
        var isRepaired = false;
        await stream.SubscribeAsync((note, _) =>
        {
            received.Enqueue(Volatile.Read(ref isRepaired) ? note : throw new InvalidOperationException("the subscriber fails"));
            return Task.CompletedTask;
        });

        await stream.OnNextAsync("sold out");
        await Wait.UntilAsync(() => silo.HasWarned("/failed/"), "the event has failed");

        var health = await silo.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
        Assert.Equal(HealthStatus.Degraded, health.Entries["doozer-streams"].Status);
        var names = MonitoringTests.ListRuleMetrics().Where(MonitoringTests.IsOfStreams).ToList();
        Assert.NotEmpty(names);
        await Wait.UntilAsync(
            async () => names.TrueForAll((await http.GetStringAsync(metrics)).Contains), "the gauges are exported");
        Assert.Contains("'doozer streams'", health.Entries["doozer-streams"].Description);
        var status = await Programs.RunAsync(Programs.Doozer, ["status"], uri: silo.Uri);
        Assert.Contains("1 batch of stream events has failed", status.Output);
        Assert.Matches("notes/north +failed .*the subscriber fails", await FollowAsync("Monitor the backlog"));
        var batch = await FindFailedAsync();
        Assert.Matches("(?s)Reason: .*the subscriber fails.*sold out", await FollowAsync("Find failed events", batch));
        await FollowAsync("Discard an event", batch);
        await stream.OnNextAsync("in stock");
        await Wait.UntilAsync(async () => await FindFailedAsync() is not null, "the second event has failed");

        Volatile.Write(ref isRepaired, true);
        batch = await FindFailedAsync();
        await FollowAsync("Deliver failed events again", batch);
        await Wait.UntilAsync(async () => !await HasFilesAsync(), "no file remains");
        await FollowAsync("Deliver failed events again", batch);
        Assert.Equal(["in stock"], received);
        Assert.False(await HasFilesAsync());
        await client.StopAsync();

        ValueTask<bool> HasFilesAsync() =>
            silo.Doozer.WalkAsync("/orleans-stream/**").AnyAsync(file => !file.Path.Contains("/subscribers/"));

        async Task<string?> FindFailedAsync() =>
            (await silo.Doozer.WalkAsync("/orleans-stream/*/*/failed/*/*").FirstOrDefaultAsync())?.Path.Split('/')[^1];

        async Task<string> FollowAsync(string heading, string? id = null)
        {
            var script = string.Concat(Manual.Blocks(Manual.Section(Page, heading), "sh")).Replace("4711", id);
            var variables = new Dictionary<string, string>
            {
                ["PATH"] = $"{Path.GetDirectoryName(Programs.Doozer)}:/usr/bin:/bin",
            };
            var result =
                await Programs.RunAsync("/bin/sh", ["-c", $"cd {root.Path}\n{script}"], uri: silo.Uri, environment: variables);
            return result.Output + result.Error;
        }
    }
}
