using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Shutdown;
using Orleans.Doozer.TestingHost;
using Orleans.TestingHost;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>Tests that grains can write to the embedded store while their silos stop.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ShutdownTests
{
    private readonly ConcurrentQueue<Exception?> _outcomes = [];

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Dispose_WithGrainsOnEverySilo_AcknowledgesTheirWrites(int nodes)
    {
        await using (var cluster = await TestCluster.StartWithElectionsAsync(nodes))
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(number => AddWriterAsync(cluster, number % nodes)));
        }

        Assert.Equal(new Exception?[30], _outcomes);
    }

    [Fact]
    public async Task Stop_AllSilosOfOrleansTestClusterTogether_AcknowledgesTheirWrites()
    {
        var builder = new InProcessTestClusterBuilder().AddDoozer();
        builder.Options.ConfigureFileLogging = false;
        await using var cluster = builder.Build();
        await cluster.DeployAsync();
        await cluster.Client.ServiceProvider.GetRequiredService<IDoozer>().SetAsync("/saved", "", Revision.Clobber);
        var silos = cluster.Silos.ToList();
        foreach (var silo in silos)
        {
            var writer = silo.ServiceProvider.GetRequiredService<IGrainFactory>().GetGrain<IScriptedGrain>(silo.Name);
            await writer.RunAsync((ScriptedGrain grain) =>
            {
                grain.Deactivating = () => WriteAsync(grain);
                return Task.CompletedTask;
            });
        }

        await Task.WhenAll(silos.Select(silo => cluster.StopSiloAsync(silo)));

        Assert.Equal(new Exception?[silos.Count], _outcomes);
    }

    [Fact]
    public async Task Stop_WhileAnEarlierSiloIsStillDeactivating_KeepsItsQuorum()
    {
        await using var cluster = await TestCluster.StartWithElectionsAsync(3);
        var others = await Task.WhenAll(AddWriterAsync(cluster, 1), AddWriterAsync(cluster, 2));
        var deactivating = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await cluster.InGrainAsync(grain => grain.Deactivating = async () =>
        {
            deactivating.SetResult();
            await Task.WhenAll(others.Select(other => other.Deactivated));
            for (var i = 0; i < 100; i++)
            {
                await WriteAsync(grain);
            }
        });

        var first = cluster.StopNodeAsync(0);
        await deactivating.Task.WaitAsync(TestTimes.Hang);
        await Task.WhenAll(first, cluster.StopNodeAsync(1), cluster.StopNodeAsync(2));

        Assert.Equal(new Exception?[102], _outcomes);
    }

    [Fact]
    public async Task Stop_OneSiloAfterAnother_FailsOnlyTheLastSilosWritesWithTheReason()
    {
        await using var cluster = await TestCluster.StartWithElectionsAsync(3);
        for (var node = 0; node < 3; node++)
        {
            var membership = cluster.GetService<IClusterMembershipService>(node);
            await membership.Refresh();
            await AddWriterAsync(cluster, node);
            await cluster.StopNodeAsync(node);
        }

        Assert.Equal([null, null], _outcomes.Take(2));
        Assert.Contains("keep a majority of the voters", _outcomes.Last()!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Drain_GrainsActivatedMeanwhileAndAfterward_SaveTheirStateOrHandleNoCall()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster.InGrainAsync(grain => grain.Deactivating = () => AddWriterAsync(cluster, 0));

        await cluster.GetService<ApplicationGrains>(0).DrainAsync(CancellationToken.None);

        Assert.Null(Assert.Single(_outcomes));
        await Assert.ThrowsAnyAsync<OrleansException>(() => AddWriterAsync(cluster, 0));
    }

    [Fact]
    public async Task EarlyDeactivation_GrainsActivatedMeanwhileAndAfterward_SaveTheirStateOrStayActive()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster.InGrainAsync(grain => grain.Deactivating = () => AddWriterAsync(cluster, 0));
        var grains = cluster.GetService<ApplicationGrains>(0);

        await grains.DeactivateAsync(CancellationToken.None);

        Assert.Null(Assert.Single(_outcomes));
        await AddWriterAsync(cluster, 0);
        Assert.True(grains.AreActive);
    }

    private Task<ScriptedGrain> AddWriterAsync(DoozerTestCluster cluster, int node) =>
        cluster.InGrainAsync(grain => grain.Deactivating = () => WriteAsync(grain), node);

    private async Task WriteAsync(ScriptedGrain grain) =>
        _outcomes.Enqueue(await Record.ExceptionAsync(() => grain.Doozer.Client.SetAsync("/saved", "", Revision.Clobber)));
}
