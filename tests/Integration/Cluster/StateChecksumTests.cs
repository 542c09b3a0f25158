using System.Runtime.InteropServices;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Embedded silos whose states stop being equal.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StateChecksumTests
{
    [Fact]
    public async Task Cluster_OneNodeAppliesAWriteToAChangedValue_IsNamedUntilABackupMakesItReload()
    {
        // A leader that reloads loses its role, so the cluster needs elections.
        await using var cluster = await TestCluster.StartWithElectionsAsync(3, options => options.OnDisk = true, default);
        var stores = cluster.Nodes.Select(node => cluster.GetService<OpenStores>(node.Index).GetStore("default")).ToList();
        await cluster.Client.SetAsync("/a", "1", Revision.Clobber);
        var view = await stores[0].Node.ReadAsync(DoozerRead.Linearizable, default);

        MemoryMarshal.AsMemory(view.Get("/a").Value).Span[0] = (byte)'7';
        await WriteAndCatchUpAsync();

        var metrics = cluster.GetService<DoozerMetrics>(0);
        await cluster.UntilAsync(() => metrics.StateDiffers("default"), "the metric did not report the difference");
        Assert.Equal(2, CountChecksums());

        var backup = cluster.GetService<DoozerBackup>(0);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => backup.WriteAsync(Stream.Null));
        await cluster.UntilAsync(
            () => stores[0].Host.Machine?.Owns(view) == false && stores[0].Host.Runner is not null, "the node did not reload");
        await WriteAndCatchUpAsync();

        Assert.Single(await backup.WriteAsync(Stream.Null));
        Assert.Equal(1, CountChecksums());

        async Task WriteAndCatchUpAsync()
        {
            await cluster.Client.SetAsync("/a", "2", Revision.Clobber);
            await Task.WhenAll(stores.Select(store => store.Node.ReadAsync(DoozerRead.Linearizable, default)));
        }

        int CountChecksums() => stores.SelectMany(store => StatusReports.Of(store.Node.Status).Checksums)
            .Distinct().CountBy(entry => entry.Key).Max(slot => slot.Value);
    }
}
