using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Reports to the web UI and the health checks whether an embedded silo is serving.</summary>
internal sealed class EmbeddedState(NodeSettings settings, ViewerNode viewer, IServiceProvider silo)
    : ILifecycleParticipant<ISiloLifecycle>
{
    /// <summary>The first stage at which the stores are active.</summary>
    public const int ServingStage = ServiceLifecycleStage.Active + 1;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(EmbeddedState), ServingStage, Serve, Stop);

    private Task Serve(CancellationToken cancellationToken)
    {
        viewer.ServeStores(silo, settings.Stores);
        return Task.CompletedTask;
    }

    private Task Stop(CancellationToken cancellationToken)
    {
        viewer.Pause(ViewerNode.Stopped, "the node is stopping");
        return Task.CompletedTask;
    }
}
