using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Runtime.Placement;
using Orleans.Doozer.Testing;
using Orleans.Serialization;

namespace Orleans.Doozer.Integration.Tests;

[Collection(ClusterTests.Name)]
public sealed class RehearsalTests(SharedCluster shared)
{
    /// <summary>Nobody would notice if it failed: the first requests would be slow again.</summary>
    [Fact]
    public async Task Rehearsal_OfANodeThatServes_HasAllItsAnswersAndWritesNothing()
    {
        using var log = new LogLines();
        using var rehearsal = new Rehearsal(
            Service<IStoreNodes>(), Service<IGrainFactory>(), Service<NodeLocator>(), Service<Serializer>(), Options.Create(new DoozerGatewayOptions()), TimeProvider.System,
            log.CreateLogger<Rehearsal>());
        var before = await shared.Cluster.Client.RevisionAsync();
        await rehearsal.StartAsync(CancellationToken.None);
        await rehearsal.ExecuteTask!;

        Assert.Empty(log.Of(typeof(Rehearsal).FullName!));
        Assert.Equal(before, await shared.Cluster.Client.RevisionAsync());
    }

    private T Service<T>()
        where T : notnull => shared.Cluster.GetService<T>(0);
}
