using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Fails the start of a silo or client whose settings the provider cannot honor.</summary>
internal sealed class StreamSettingsValidator(IServiceProvider services, string name, string? cluster) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if (FindProblem() is { } problem)
        {
            throw new OrleansConfigurationException($"The stream provider '{name}' cannot start: {problem}");
        }

        // Creating the store reports an invalid URI or a missing client before the silo joins its cluster. With the application's
        // own client, it would need the Orleans client, whose constructor is running this check.
        if (cluster is not null || !services.GetRequiredService<IServiceProviderIsService>().IsService(typeof(IDoozer)))
        {
            services.GetRequiredKeyedService<StreamStore>(name);
        }
    }

    private string? FindProblem()
    {
        if (services.GetOptionsByName<DoozerStreamOptions>(name).MaxAttempts < 1)
        {
            return "MaxAttempts allows no delivery. Set it to at least 1.";
        }

        if (services.GetOptionsByName<HashRingStreamQueueMapperOptions>(name).TotalQueueCount != StreamFiles.QueueCount)
        {
            return $"it always has {StreamFiles.QueueCount} queues. Remove the setting TotalQueueCount, and add a second "
                + "provider if you need more.";
        }

        var agent = services.GetOptionsByName<StreamPullingAgentOptions>(name);
        if (agent.BatchContainerBatchSize > 1)
        {
            return "with BatchContainerBatchSize above 1, Orleans moves past events before it has delivered them, which could "
                + "lose them. Remove the setting, and publish batches with OnNextBatchAsync.";
        }

        if (agent.InitialSubscriptionStartPosition != StreamSubscriptionStartPosition.Latest)
        {
            return "it deletes delivered events, so a subscription cannot start earlier. Remove the setting "
                + "InitialSubscriptionStartPosition.";
        }

        return null;
    }
}
