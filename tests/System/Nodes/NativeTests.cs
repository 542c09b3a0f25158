using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Covers what only a native doozerd can get wrong. CI names that file in DOOZER_TEST_DOOZERD.</summary>
[Collection(ClusterTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class NativeTests(SharedCluster shared)
{
    [Fact]
    public async Task Call_ThroughTheApplicationsClient_SendsItsRequestContextAndTrace()
    {
        var cluster = await shared.StartAsync();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name.StartsWith("Microsoft.Orleans", StringComparison.Ordinal),
            Sample = (ref options) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        var sent = new ConcurrentQueue<string>();
        using var host = await ConnectAsync(cluster, () => RequestContext.Keys.ToList().ForEach(sent.Enqueue));
        var doozer = host.Services.GetRequiredService<IDoozer>();
        using var trace = new Activity("request").Start();
        RequestContext.Set("tenant", "acme");

        await FeatureTour.UseLibraryAsync(doozer, "/context/new", CancellationToken.None);

        Assert.Contains("traceparent", sent);
        Assert.Contains("tenant", sent);
        Assert.Equal("acme", RequestContext.Get("tenant"));
        await host.StopAsync();
    }

    /// <summary>Released clients and an application's own Orleans client send the application's context.</summary>
    [Fact]
    public async Task Call_RequestContextHasUnreadableValues_Succeeds()
    {
        var cluster = await shared.StartAsync();
        cluster.Nodes.ForEach(node => node.SkippedTypes.AddRange([nameof(Tenant), "System.Double"]));
        var tenant = new Tenant("acme", [1.5]);
        using var host = await ConnectAsync(cluster, () =>
        {
            RequestContext.Set("weights", new List<double> { 0.5, 1 });
            RequestContext.Set("tenant", tenant);
            RequestContext.Set("same tenant", tenant);
            RequestContext.Set("part of the tenant", tenant.Name);
            RequestContext.Set("tenants", new[] { tenant });
            RequestContext.Set("mixed", new Dictionary<string, object> { ["kind"] = TenantKind.Trial, ["pair"] = (1.5, 'x') });
        });

        await FeatureTour.UseLibraryAsync(host.Services.GetRequiredService<IDoozer>(), "/context/old", CancellationToken.None);

        await host.StopAsync();
        Assert.Contains(cluster.Nodes, node => node.Log.Contains(nameof(Tenant), StringComparison.Ordinal));
        Assert.All(cluster.Nodes, node => NativeCode.RequireComplete(node.Log, node.SkippedTypes));
    }

    /// <summary>Peers send these only during faults, so the request context carries them here.</summary>
    [Fact]
    public async Task Call_CarriesExceptionsWithoutAGeneratedSerializer_Succeeds()
    {
        var cluster = await shared.StartAsync();
        using var host = await ConnectAsync(cluster, () =>
        {
            RequestContext.Set("register", new RegisterUnavailableException("no majority", new StrangerException("unknown")));
            RequestContext.Set("configuration", new RegisterConfigurationException("replaced"));
            RequestContext.Set("invariant", new InvariantViolationException("violated"));
        });

        await host.Services.GetRequiredService<IDoozer>().SetAsync("/context/exceptions", "x", Revision.Clobber);

        await host.StopAsync();
        Assert.All(cluster.Nodes, node => NativeCode.RequireComplete(node.Log, node.SkippedTypes));
    }

    /// <summary>Only this call makes a node deserialize a grain reference, here of an interface that it does not know.</summary>
    [Fact]
    public async Task DirectoryGrain_ClientSubscribes_ServesReadsAndCallsTheObserver()
    {
        using var host = await ConnectAsync(await shared.StartAsync(), () => { });
        var (grains, observer) = (host.Services.GetRequiredService<IGrainFactory>(), new Observer());
        var written = await host.Services.GetRequiredService<IDoozer>().SetAsync("/observed/file", "x", Revision.Clobber);
        var (directory, id) = (await grains.GetDirectoryAsync("/observed"), Guid.NewGuid());

        await directory.Subscribe(new(id, written), grains.CreateObjectReference<IApplicationObserver>(observer));

        Assert.Equal(written, (await observer.First.Task.WaitAsync(TimeSpan.FromSeconds(30))).Revision);
        Assert.Single((await directory.List()).Names);
        await directory.Unsubscribe(id);
        await host.StopAsync();
    }

    [Fact]
    public async Task DirectoryGrain_ThroughTheClientsOwnConnection_SendsTheFilesAndTheChanges()
    {
        var cluster = await shared.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        await using var overTcp = DoozerClient.Connect(cluster.Uri, new() { SinglePort = true });
        var first = await doozer.SetAsync("/mirrored/a", "x", Revision.Clobber);
        using var stop = new CancellationTokenSource(TestTimes.Hang);
        var (seen, second) = (new List<Revision>(), default(Revision));

        var run = new DirectorySubscriber(await doozer.GetGrainFactoryAsync(), "/mirrored").RunAsync(
            async files =>
            {
                seen.AddRange(files.Select(file => file.Revision));
                second = await doozer.SetAsync("/mirrored/b", "y", Revision.Clobber);
            },
            changes =>
            {
                seen.AddRange(changes.Select(change => change.Revision));
                return stop.CancelAsync();
            },
            stop.Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => run);
        Assert.Equal([first, second], seen);
        await Assert.ThrowsAsync<NotSupportedException>(() => overTcp.GetGrainFactoryAsync());
    }

    [Theory]
    [InlineData("fail: System.NotSupportedException: 'ListCodec`1[System.Double]' is missing native code or metadata.")]
    [InlineData("fail: System.TypeLoadException: Unable to resolve type alias")]
    [InlineData("info: skipping values of type Orleans.Doozer.Message, which is harmless")]
    public void LogCheck_NodeLacksCode_Fails(string line) =>
        Assert.Throws<MissingNativeCodeException>(() => NativeCode.RequireComplete($"started\n{line}\n", [nameof(Tenant)]));

    private static async Task<IHost> ConnectAsync(DoozerdCluster cluster, Action beforeEachCall)
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client => client.UseDoozerClustering(cluster.Uri).UseDoozer().AddActivityPropagation()
            .AddOutgoingGrainCallFilter(call =>
            {
                beforeEachCall();
                return call.Invoke();
            }));
        var host = builder.Build();
        await host.StartAsync().WaitAsync(TimeSpan.FromSeconds(30));
        return host;
    }

    private sealed class Observer : IApplicationObserver
    {
        public TaskCompletionSource<DoozerEvent> First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task OnChanges(DirectoryChanges changes)
        {
            if (changes.Events is [var first, ..])
            {
                First.TrySetResult(first);
            }

            return Task.CompletedTask;
        }
    }
}

[GenerateSerializer]
internal sealed record Tenant(string Name, List<double> Quotas);

internal enum TenantKind
{
    Trial,
}

/// <summary>An application's own observer interface, which doozerd does not know.</summary>
public interface IApplicationObserver : IDirectoryObserver;
