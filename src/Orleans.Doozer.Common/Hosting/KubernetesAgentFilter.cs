using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Keeps the agent of <c>UseKubernetesHosting</c> from running in a cluster whose silos are named after their node IDs. The agent
/// declares every silo dead whose name is not that of a pod.
/// </summary>
internal sealed partial class KubernetesAgentFilter(IServiceCollection registered, IServiceProvider silo) : ILifecycleFilter
{
    // This is the name of the agent's class and of its subscription. Doozer does not depend on its package.
    private const string Agent = "KubernetesClusterAgent";
    private const string AgentNamespace = "Orleans.Hosting.Kubernetes";

    public bool IsNeeded
    {
        get
        {
            var agents = registered.Where(IsAgent).ToList();
            if (agents.Count == 0 || !silo.GetServices<Condition>().Any(condition => condition.Holds(silo)))
            {
                return false;
            }

            if (!agents.Exists(agent => agent.ImplementationType!.Name == Agent))
            {
                throw OrleansVersionCheck.Lacks($"{AgentNamespace}.{Agent}");
            }

            return true;
        }
    }

    /// <summary>Omits the agent if <paramref name="hasNodeNames"/> returns true when the silo is created.</summary>
    public static void AddTo(IServiceCollection services, Func<IServiceProvider, bool> hasNodeNames)
    {
        services.AddSingleton(new Condition(hasNodeNames));
        FilteredLifecycle.Add(services, provider => new KubernetesAgentFilter(services, provider));
    }

    public IDisposable Subscribe(string name, int stage, ILifecycleObserver observer, LifecycleSubscriber next)
    {
        var subscription = next(name, stage, observer);
        if (name == Agent)
        {
            subscription.Dispose();
            LogOmitted(silo.GetRequiredService<ILogger<KubernetesAgentFilter>>());
        }

        return subscription;
    }

    /// <summary>Determines whether a service is the agent, under its known name or another one.</summary>
    private static bool IsAgent(ServiceDescriptor service) =>
        service is { IsKeyedService: false, ImplementationType: { Name: Agent } or { Namespace: AgentNamespace } }
        && service.ServiceType.Name == typeof(ILifecycleParticipant<>).Name;

    [LoggerMessage(1, LogLevel.Warning,
        "Doozer has disabled the agent of UseKubernetesHosting, which would declare every silo dead that is named after its "
        + "node ID instead of its pod. The package's address settings still apply; pod labels and DeleteDefunctSiloPods do not.")]
    private static partial void LogOmitted(ILogger logger);

    private sealed record Condition(Func<IServiceProvider, bool> Holds);
}
