using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Fails the start of a silo or client whose settings the provider cannot honor.</summary>
internal sealed class StreamSettingsValidator(IServiceProvider services, string name, string? cluster) : IConfigurationValidator
{
    public void ValidateConfiguration()
    {
        if ((FindProblem() ?? FindSiloProblem()) is { } problem)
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
            return "it delivers each publication separately. Remove the setting BatchContainerBatchSize, and publish batches "
                + "with OnNextBatchAsync.";
        }

        if (agent.InitialSubscriptionStartPosition != StreamSubscriptionStartPosition.Latest)
        {
            return "it deletes delivered events, so a subscription cannot start earlier. Remove the setting "
                + "InitialSubscriptionStartPosition.";
        }

        return null;
    }

    private string? FindSiloProblem()
    {
        try
        {
            // Only a silo has this service.
            services.GetService<OrleansInternals>();
            return null;
        }
        catch (MissingMemberException exception)
        {
            return $"this version of Orleans lacks a part that it needs. {exception.Message} Use the version of Orleans that "
                + "the package Orleans.Doozer.Streaming references, or upgrade that package.";
        }
    }
}
