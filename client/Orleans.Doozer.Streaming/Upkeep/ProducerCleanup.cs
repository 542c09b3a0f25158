using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Unregisters the agents of departed silos, which earlier releases stored as the producers of every stream that they read.
/// Orleans then clears each record that has no subscription.
/// </summary>
internal static class ProducerCleanup
{
    private const int Parallelism = 16;

    public static async Task RunAsync(IServiceProvider services, string provider, SiloSurvey survey, CancellationToken token)
    {
        // Other kinds of storage cannot be listed.
        if (OrleansInternals.FindRecordStorage(services, provider) is not { } records)
        {
            return;
        }

        // Deleting a file directly would fail the next write of its active grain, and so a subscription.
        var orleans = services.GetRequiredService<OrleansInternals>();
        var pubSub = orleans.GetPubSub(services, StreamPubSubType.ExplicitGrainBasedOnly);
        await Parallel.ForEachAsync(
            orleans.ListProducersAsync(records, provider, token)
                .Where(each => each.Stream.ProviderName == provider && HasDeparted(each.Producer)),
            new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = token },
            (each, stopping) => new(pubSub.UnregisterProducer(each.Stream, each.Producer, stopping))).ConfigureAwait(false);

        bool HasDeparted(GrainId producer) =>
            SystemTargetGrainId.TryParse(producer, out var agent) && !survey.GetRoles().IsActive(agent.GetSiloAddress());
    }
}
