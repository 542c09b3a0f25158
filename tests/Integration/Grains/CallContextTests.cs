using System.Collections.Concurrent;
using System.Diagnostics;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>Tests what call filters see of Doozer's calls.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CallContextTests
{
    [Fact]
    public async Task Calls_OfConcurrentTenants_CarryTheirOwnContextAndBackgroundCallsNone()
    {
        var calls = new ConcurrentQueue<(string Method, object? Argument, string Context)>();
        await using var cluster = await TestCluster.StartAsync(3, options => options.ConfigureSilo = silo => silo
            .Configure<DoozerClientOptions>(TestCluster.UseLongTimeouts)
            .AddOutgoingGrainCallFilter(call =>
            {
                if (call.IsDoozerCall())
                {
                    var argument = call.Request.GetArgumentCount() > 0 ? call.Request.GetArgument(0) : null;
                    calls.Enqueue((call.MethodName, argument, $"{RequestContext.Get("tenant")}{Activity.Current?.RootId}"));
                }

                return call.Invoke();
            }));
        var doozer = cluster.ClientOf(cluster.Nodes.First(node => !node.IsLeader).Index);

        await Task.WhenAll(Enumerable.Range(0, 10).Select(async tenant =>
        {
            RequestContext.Set("tenant", $"{tenant}");
            using var trace = new Activity("request") { ActivityTraceFlags = ActivityTraceFlags.Recorded }.Start();
            var path = $"/{tenant}{trace.RootId}";
            var watch = doozer.WatchAsync(path);
            await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => doozer.SetAsync(path, "", Revision.Clobber)));
            await watch.FirstAsync();
        }));

        var writes = calls
            .SelectMany(
                call => (call.Argument as object[] ?? [call.Argument!]).OfType<WriteRequest>(), (call, write) => (call, write))
            .ToList();
        Assert.Equal(200, writes.Count);
        Assert.All(writes, sent => Assert.Equal(sent.write.Transaction.Then[0].Path, $"/{sent.call.Context}"));
        foreach (var method in new[] { "Position", "Change", "Follow", "Propose", "Accept", "Apply" })
        {
            Assert.DoesNotContain(calls, call => call.Method == method && call.Context.Length > 0);
        }

        Assert.Contains(calls, call => call.Method == "Follow");
        Assert.Contains(calls, call => call.Method == "Propose");
    }
}
