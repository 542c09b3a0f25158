using Orleans.Streams;

namespace Orleans.Doozer.Streaming;

/// <summary>The explicit subscriptions that end with one grain: its own, and all those of the listed streams.</summary>
internal sealed class GrainSubscriptions(ProviderSearch search, GrainId grain)
{
    private readonly HashSet<string> _directories = [];
    private List<string> _earlier = [];

    /// <summary>Gets the subscriptions that have not ended yet.</summary>
    public HashSet<PubSubSubscriptionState> Remaining { get; } = [];

    public async Task FindAsync(HashSet<StreamId> listed, CancellationToken cancellationToken)
    {
        (var records, _earlier) = await search.FindRecordsAsync(grain, cancellationToken).ConfigureAwait(false);
        var isCleared = records.ToLookup(static record => record.IsCleared);
        _directories.UnionWith(isCleared[true].Select(static record => DoozerPath.Parent(record.Path)));
        foreach (var stream in isCleared[false].SelectMany(search.StreamsOf).Union(listed, StreamIdComparer.Instance))
        {
            var subscriptions = await search.GetSubscriptionsAsync(stream).WaitAsync(cancellationToken).ConfigureAwait(false);
            Remaining.UnionWith(subscriptions.Where(each => each.Consumer == grain || listed.Contains(each.Stream.StreamId)));
        }

        if (search.Records is { } storage)
        {
            var streams = Remaining.Select(static each => each.Stream)
                .Concat(listed.Select(stream => new QualifiedStreamId(search.Store.Provider, stream)));
            _directories.UnionWith(streams.Select(stream => SubscriptionIndex.DirectoryOf(storage, stream.ToString())));
        }
    }

    /// <summary>Ends the subscriptions, deletes the markers of the records that have no others, and purges them.</summary>
    /// <param name="spared">A stream whose subscriptions stay, or null.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task EndAsync(StreamId? spared, CancellationToken cancellationToken)
    {
        var ending = Remaining.Where(each => each.Stream.StreamId != spared).ToList();
        await search.WithdrawAsync(ending.Select(static each => $"{each.SubscriptionId.Guid}"), cancellationToken)
            .ConfigureAwait(false);
        foreach (var subscription in ending)
        {
            await search.PubSub.UnregisterConsumer(subscription.SubscriptionId, subscription.Stream, cancellationToken)
                .ConfigureAwait(false);
            Remaining.Remove(subscription);
        }

        foreach (var directory in _directories)
        {
            await new GrainDirectory(search.Records!.Doozer, directory).DeleteMarkersAsync(cancellationToken)
                .ConfigureAwait(false);
        }

        foreach (var chunk in _directories.Union(_earlier).Chunk(DoozerTransaction.MaxParts))
        {
            await Task.WhenAll(chunk.Select(path => search.Records!.Doozer.PurgeAsync(path, cancellationToken))).ConfigureAwait(false);
        }
    }
}
