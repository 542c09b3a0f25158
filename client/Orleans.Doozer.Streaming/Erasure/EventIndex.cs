namespace Orleans.Doozer.Streaming;

/// <summary>The files that have named one stream. Some may have been deleted or moved since.</summary>
/// <param name="Id">The stream.</param>
/// <param name="Implicit">The grains that it addresses implicitly.</param>
/// <param name="Batches">The paths of its batches. A failed one has the path that it had in its queue.</param>
/// <param name="Records">The paths of the records of their failures.</param>
internal sealed record IndexedStream(StreamId Id, GrainId[] Implicit, HashSet<string> Batches, HashSet<string> Records);

/// <summary>The files that may name one grain.</summary>
/// <param name="Streams">The streams that address it implicitly, and those that were asked for.</param>
/// <param name="Pointers">The pointers of its named timeouts.</param>
/// <param name="Records">The records that have it as a failed subscriber.</param>
internal sealed record IndexedGrain(List<IndexedStream> Streams, List<string> Pointers, List<string> Records);

/// <summary>
/// Knows which of a provider's files name which stream or grain, because their paths do not. An update reads only the values that
/// were appended since the previous one.
/// </summary>
/// <remarks>
/// The invariant: after an update, each batch that existed at its start, and still exists, is known by one of the paths that it
/// has had. The directories are read in the order in which a batch passes through them. A move to a queue gives a new name, so
/// the queues' revision is read after the scheduled batches.
/// </remarks>
internal sealed class EventIndex(StreamStore store, SubscriptionFinder finder)
{
    private readonly ErasureDecoder _decoder = new(store.Keys.Codec);
    private readonly Dictionary<StreamId, IndexedStream> _streams = new(StreamIdComparer.Instance);
    private readonly Dictionary<GrainId, HashSet<IndexedStream>> _addressed = [];
    private readonly Dictionary<string, HashSet<string>> _pointers = [];
    private readonly Dictionary<string, HashSet<string>> _failures = [];
    private ImplicitAddresses? _addresses;
    private Revision? _scheduledThrough;
    private Revision? _queuedThrough;

    public IndexedGrain Find(GrainId grain, IEnumerable<StreamId> streams)
    {
        var asked = streams.Select(_streams.GetValueOrDefault).OfType<IndexedStream>();
        var copies = asked.Union(_addressed.GetValueOrDefault(grain) ?? [])
            .Select(static stream => stream with { Batches = [.. stream.Batches], Records = [.. stream.Records] });
        var name = grain.ToString();
        return new([.. copies], [.. _pointers.GetValueOrDefault(name) ?? []], [.. _failures.GetValueOrDefault(name) ?? []]);
    }

    public async Task UpdateAsync(CancellationToken cancellationToken)
    {
        var files = store.Files;
        _addresses ??= new(await finder.ListImplicitAsync().WaitAsync(cancellationToken).ConfigureAwait(false), files);
        var scheduled = await store.Client.RevisionAsync(default, cancellationToken).ConfigureAwait(false);
        foreach (var name in AppendedNames.Between(_scheduledThrough, scheduled))
        {
            await ReadAsync($"{files.Delayed}/*/{name}", AddBatch).ConfigureAwait(false);
            await ReadAsync($"{DoozerPath.Parent(TimeoutPointer.GlobOf(files))}/{name}", AddPointer).ConfigureAwait(false);
        }

        _scheduledThrough = scheduled;
        var queued = await store.Client.RevisionAsync(default, cancellationToken).ConfigureAwait(false);
        foreach (var name in AppendedNames.Between(_queuedThrough, queued))
        {
            await ReadAsync($"{files.Root}/?/{name}", AddBatch).ConfigureAwait(false);
            await ReadAsync($"{files.Failed}/?/{name}", AddBatch).ConfigureAwait(false);

            // An operator's retry may have returned a batch to its queue between those two reads.
            await ReadAsync($"{files.Root}/?/{name}", AddBatch).ConfigureAwait(false);
            await ReadAsync($"{files.Reasons}/?/*/{name}", AddRecord).ConfigureAwait(false);
        }

        _queuedThrough = queued;

        // There are few of these records, and not all are appended.
        await ReadAsync($"{files.Blocked}/?/*/*", AddRecord).ConfigureAwait(false);

        async Task ReadAsync(string glob, Action<DoozerEntry> add)
        {
            await foreach (var file in store.Client.ScanAsync(glob, cancellationToken).ConfigureAwait(false))
            {
                add(file);
            }
        }
    }

    private static void Add<TKey, TValue>(Dictionary<TKey, HashSet<TValue>> sets, TKey key, TValue value)
        where TKey : notnull
    {
        if (!sets.TryGetValue(key, out var set))
        {
            set = [];
            sets.Add(key, set);
        }

        set.Add(value);
    }

    private void AddBatch(DoozerEntry file)
    {
        if (StreamPath.TryParse(file.Path) is { } path && _decoder.ReadStream(file) is { } stream)
        {
            GetStream(stream).Batches.Add(path.IsFailed ? path.Queued : file.Path);
        }
    }

    private void AddPointer(DoozerEntry file)
    {
        if (_decoder.ReadGrain(file) is { } grain)
        {
            Add(_pointers, grain, file.Path);
        }
    }

    private void AddRecord(DoozerEntry file)
    {
        var record = _decoder.ReadRecord(file);
        if (record?.Key is { } key)
        {
            GetStream(StreamId.Create(record.Namespace ?? "", key)).Records.Add(file.Path);
        }

        foreach (var subscriber in (record?.Failures ?? []).Select(static failure => failure?.Subscriber).OfType<string>())
        {
            Add(_failures, subscriber, file.Path);
        }
    }

    private IndexedStream GetStream(StreamId id)
    {
        if (_streams.TryGetValue(id, out var stream))
        {
            return stream;
        }

        stream = new(id, [.. _addresses!.Of(id)], [], []);
        _streams.Add(id, stream);
        foreach (var grain in stream.Implicit)
        {
            Add(_addressed, grain, stream);
        }

        return stream;
    }
}
