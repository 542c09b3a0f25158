using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Reports to the web UI and the health checks whether the node is serving.</summary>
internal sealed class ServingState(NodeSettings settings, ViewerNode viewer, IServiceProvider silo)
    : ILifecycleParticipant<ISiloLifecycle>
{
    public static void AddTo(IServiceCollection services)
    {
        services.TryAddSingleton<ViewerNode>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, ServingState>());
    }

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(NodeStages.Step(nameof(ServingState)), NodeStages.Serving, Serve, Stop);

    private Task Serve(CancellationToken cancellationToken)
    {
        viewer.ServeStores(silo, settings.Stores);
        return Task.CompletedTask;
    }

    private Task Stop(CancellationToken cancellationToken)
    {
        // The host may already have given a more specific reason, such as a restart.
        if (viewer.State.Serving is not null)
        {
            viewer.Pause(ViewerNode.Stopped, "the node is stopping");
        }

        return Task.CompletedTask;
    }
}
