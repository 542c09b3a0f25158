using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>Finds the files and the subscriptions of one provider for all erasures of a silo.</summary>
internal sealed class ProviderSearch
{
    private const int NamesPerCommand = 1000;

    private readonly IServiceProvider _services;
    private readonly OrleansInternals _orleans;
    private readonly SubscriptionFinder _finder;
    private readonly SharedIndex<EventIndex> _events;
    private readonly SharedIndex<SubscriptionIndex>? _subscriptions;

    public ProviderSearch(IServiceProvider services, StreamStore store)
    {
        Store = store;
        _services = services;
        _orleans = services.GetRequiredService<OrleansInternals>();
        _finder = services.GetRequiredKeyedService<SubscriptionFinder>(store.Provider);
        _events = new(() => new(store, _finder), static (index, token) => index.UpdateAsync(token), store.Time);
        if (_finder.HasExplicit && OrleansInternals.FindRecordStorage(services, store.Provider) is { } records)
        {
            Records = records;
            _subscriptions = new(() => new(records), static (index, token) => index.UpdateAsync(token), store.Time);
        }
    }

    public StreamStore Store { get; }

    /// <summary>Gets the storage of the explicit subscriptions, or null if they are not in Doozer.</summary>
    public IDoozerGrainStorage? Records { get; }

    /// <summary>Gets the registry of the explicit subscriptions.</summary>
    public IStreamPubSub PubSub => _orleans.GetPubSub(_services, StreamPubSubType.ExplicitGrainBasedOnly);

    public Task<IndexedGrain> FindFilesAsync(GrainId grain, IEnumerable<StreamId> streams, CancellationToken cancellationToken) =>
        _events.QueryAsync(index => index.Find(grain, streams), cancellationToken);

    /// <inheritdoc cref="SubscriptionIndex.Find"/>
    public Task<FoundRecords> FindRecordsAsync(GrainId grain, CancellationToken cancellationToken) =>
        _subscriptions?.QueryAsync(index => index.Find(grain), cancellationToken) ?? Task.FromResult(new FoundRecords([], []));

    /// <summary>Makes all readers stop calling for some batches or subscriptions. Call it before those are removed.</summary>
    public async Task WithdrawAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        foreach (var chunk in names.Chunk(NamesPerCommand))
        {
            await _services.GetRequiredKeyedService<SiloSurvey>(Store.Provider).SendToReadersAsync(chunk)
                .WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    public async Task<PubSubSubscriptionState[]> GetSubscriptionsAsync(StreamId stream)
    {
        if (!_finder.HasExplicit)
        {
            return [];
        }

        var grains = _services.GetRequiredService<IGrainFactory>();
        return await _orleans.GetConsumersAsync(grains, new(Store.Provider, stream)).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the streams of this provider that share a record. A namespace and a key can both contain slashes.
    /// </summary>
    /// <exception cref="InvalidOperationException">The record's stream is unknown.</exception>
    public IEnumerable<StreamId> StreamsOf(SubscriptionRecord record)
    {
        var key = record.Key ?? throw ErasureRefusal.Create(
            $"{record.Path} may have one of its subscriptions, and has no name record that identifies its stream",
            "Subscribe to that stream once more, which writes the record, or delete the file");
        if (!key.StartsWith($"{Store.Provider}/", StringComparison.Ordinal))
        {
            yield break;
        }

        var name = key[(Store.Provider.Length + 1)..];
        foreach (var (slash, _) in name.Index().Where(static each => each.Item == '/'))
        {
            var space = name[..slash];
            var streamKey = Encoding.UTF8.GetBytes(name[(slash + 1)..]);
            yield return BatchFile.CreateStreamId(Encoding.UTF8.GetBytes(space), streamKey);
            if (space == "null")
            {
                // Orleans writes this for a stream without a namespace.
                yield return BatchFile.CreateStreamId([], streamKey);
            }
        }
    }
}
