namespace Orleans.Doozer.Streaming;

/// <summary>Prepares the erasure of a grain in each of a silo's stream providers.</summary>
internal sealed class EventEraser(IServiceProvider services) : IEventEraser
{
    private readonly List<ProviderSearch> _providers =
        [.. StreamRegistration.GetStores(services).Select(store => new ProviderSearch(services, store))];

    public async Task<List<IEventErasure>> PrepareAsync(
        GrainId grain, GrainErasureOptions options, CancellationToken cancellationToken)
    {
        var listed = options.Streams.Cast<QualifiedStreamId>()
            .ToLookup(static stream => stream.ProviderName, static stream => stream.StreamId);
        foreach (var streams in listed)
        {
            if (!_providers.Exists(provider => provider.Store.Provider == streams.Key))
            {
                throw ErasureRefusal.Create(
                    $"'{streams.Key}' is not a Doozer stream provider of this silo", "List only the streams of such a provider");
            }
        }

        var erasures = _providers.ConvertAll(provider => new EventErasure(provider, grain, options.DiscardEvents));
        await Task.WhenAll(erasures.Zip(_providers, (erasure, provider) =>
            erasure.PrepareAsync(listed[provider.Store.Provider], cancellationToken))).ConfigureAwait(false);
        return [.. erasures];
    }
}
