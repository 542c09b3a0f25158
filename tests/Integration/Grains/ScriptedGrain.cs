using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.TestingHost;
using Orleans.Placement;

namespace Orleans.Doozer.Integration.Tests.Grains;

public interface IScriptedGrain : IGrainWithStringKey
{
    /// <summary>Runs a test's code as a call. The caller must be on the grain's silo, so that nothing is serialized.</summary>
    Task RunAsync([Immutable] object script);
}

[PreferLocalPlacement]
public sealed class ScriptedGrain(GrainDoozer doozer) : Grain, IScriptedGrain
{
    public GrainDoozer Doozer => doozer;

    public Func<Task> Deactivating { get; set; } = () => Task.CompletedTask;

    public Task Deactivated => GrainContext.Deactivated.WaitAsync(TestTimes.Hang);

    public Task RunAsync(object script) => ((Func<ScriptedGrain, Task>)script)(this);

    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => Deactivating();
}

internal static class GrainTestExtensions
{
    /// <summary>Runs code in a new grain on a node, and returns the grain's instance.</summary>
    public static async Task<ScriptedGrain> InGrainAsync(
        this DoozerTestCluster cluster, Func<ScriptedGrain, Task> run, int node = 0)
    {
        ScriptedGrain instance = null!;
        await cluster.GetService<IGrainFactory>(node).GetGrain<IScriptedGrain>($"{Guid.NewGuid()}")
            .RunAsync((ScriptedGrain grain) => run(instance = grain));
        return instance;
    }

    public static Task<ScriptedGrain> InGrainAsync(this DoozerTestCluster cluster, Action<ScriptedGrain> run, int node = 0) =>
        cluster.InGrainAsync(
            grain =>
            {
                run(grain);
                return Task.CompletedTask;
            },
            node);

    public static Task DeactivateAsync(this ScriptedGrain grain)
    {
        grain.GrainContext.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The test requested it."));
        return grain.Deactivated;
    }

    /// <summary>Counts the watches and observers of each running node.</summary>
    public static int[] CountWatches(this DoozerTestCluster cluster) =>
        [.. cluster.Nodes.Select(node =>
            node.Services.GetRequiredService<OpenStores>().GetStore("default").Watches.Directories.Count)];
}
