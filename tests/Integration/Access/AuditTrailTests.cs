using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests;

public sealed class AuditTrailTests
{
    private const string Category = "Orleans.Doozer.Audit";

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Write_BelowCtl_IsAuditedWithoutItsValue()
    {
        using var log = new LogLines();
        await using var cluster = await TestCluster.StartAsync(1, options =>
        {
            options.ConfigureSilo = silo => silo.Services.AddSingleton<ILoggerProvider>(log);
            options.ConfigureDoozerClient = client => client.Owner = "night shift";
        });
        await cluster.Client.CreateAsync("/f", "not the cluster's");
        var revision = await cluster.Client.CreateAsync("/ctl/motto", "hidden");
        await using (await cluster.Client.AcquireLockAsync("a"))
        {
        }

        var otherwise = await cluster.Client.CommitAsync(new(
            [new("/f", CompareKind.At, Revision.Missing)], [new(WriteKind.Set, "/f")], [new(WriteKind.Delete, "/ctl/motto")]));
        var store = cluster.Node(0).Store;
        var write = new WriteRequest(store.NewRequestId(), WriteKind.Set, "/ctl/motto", default, Revision.Clobber);
        var byToken = await store.WriteAsTokenAsync("admin", write with { By = "admin" });

        Assert.Collection(
            log.Of(Category),
            line => Assert.Matches($"^Orleans client night shift .* {revision}: Set /ctl/motto$", line),
            line => Assert.Matches($"^Orleans client night shift .* {otherwise.Revision}: Delete /ctl/motto$", line),
            line => Assert.Matches($"^admin .* {byToken.Revision}: Set /ctl/motto$", line));
    }

    [Fact]
    public async Task Refused_AThousandTimes_LogsAFewLinesAndTheSuppressedCount()
    {
        using var log = new LogLines();
        var time = new FakeTimeProvider();
        var audit = new AuditTrail(log, time);
        for (var i = 0; i < 1000; i++)
        {
            audit.Refused("10.0.0.1", "a wrong secret");
        }

        Assert.Equal(Enumerable.Repeat("10.0.0.1 was refused: a wrong secret", 5), log.Of(Category));
        time.Advance(TimeSpan.FromMinutes(1));
        await log.UntilAsync("10.0.0.1 was refused 995 more times within a minute");
    }
}
