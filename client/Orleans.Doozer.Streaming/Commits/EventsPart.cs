namespace Orleans.Doozer.Streaming;

/// <summary>Appends the batches of some commits, on the condition that each provider's encryption is unchanged.</summary>
/// <param name="target">The state.</param>
/// <param name="batches">The batches, in their order.</param>
/// <param name="replacedTimeouts">The number of timeouts that the write may delete.</param>
internal sealed class EventsPart(CommitTarget target, List<OutgoingBatch> batches, int replacedTimeouts) : WritePart
{
    /// <summary>The most batches in one write. The state, a mark and the encryption markers take the other parts.</summary>
    public const int MaxBatches = DoozerTransaction.MaxParts - 8;

    private readonly List<Share> _shares = GroupByProvider(batches, replacedTimeouts);
    private int _changedMarkers;

    public override async ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        foreach (var share in _shares)
        {
            await target.RequireSameStoreAsync(share.Provider.Store).ConfigureAwait(false);
        }

        // Reading the store's clock takes a write.
        DateTimeOffset now = default;
        if (batches.Exists(static batch => batch.Time.Delay is not null))
        {
            now = await target.Doozer.GetTimeAsync(cancellationToken).ConfigureAwait(false);
        }

        foreach (var share in _shares)
        {
            share.Marker = await share.Provider.PrepareAppendAsync().ConfigureAwait(false);
            draft.Require(share.Provider.Encryption.ConditionOf(share.Marker));
            var bytes = share.AppendTo(draft, now, target);
            draft.Hold(await share.Provider.Publisher.ReserveAsync(bytes).ConfigureAwait(false));
        }
    }

    public override async ValueTask<bool> RecoverFromConflictAsync(CancellationToken cancellationToken)
    {
        StreamEncryption? changed = null;
        foreach (var share in _shares)
        {
            var encryption = share.Provider.Encryption;
            encryption.Forget(share.Marker);
            if (await encryption.GetMarkerAsync().ConfigureAwait(false) != share.Marker)
            {
                changed = encryption;
            }
        }

        changed?.CountChange(ref _changedMarkers);
        return changed is not null;
    }

    private static List<Share> GroupByProvider(List<OutgoingBatch> batches, int replacedTimeouts)
    {
        // A timeout has a batch and a pointer.
        var count = batches.Count + batches.Count(static batch => batch.Name is not null) + (2 * replacedTimeouts);
        if (count > MaxBatches)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"the write has {count} batches, and the limit is {MaxBatches}; a stream has one for each delay or due time, and "
                    + "a named timeout counts as four; publish to fewer streams, or for fewer times, in each commit");
        }

        var shares = new List<Share>(1);
        foreach (var batch in batches)
        {
            var share = shares.Find(each => each.Provider == batch.Provider);
            if (share is null)
            {
                share = new(batch.Provider);
                shares.Add(share);
            }

            share.Batches.Add(batch);
        }

        // The windows are entered in the order of their names, so that two writes cannot wait for each other.
        shares.Sort(static (left, right) => string.CompareOrdinal(left.Provider.Name, right.Provider.Name));
        return shares;
    }

    /// <summary>The batches of one provider, in their order.</summary>
    private sealed class Share(StreamAdapter provider)
    {
        public StreamAdapter Provider => provider;

        public List<OutgoingBatch> Batches { get; } = [];

        /// <summary>Gets or sets the marker of the latest attempt.</summary>
        public EncryptionMarker Marker { get; set; } = EncryptionMarker.Missing;

        /// <summary>Encodes the batches, and returns what they take of the publisher's window.</summary>
        public int AppendTo(WriteDraft draft, DateTimeOffset now, CommitTarget target)
        {
            var bytes = 0;
            foreach (var batch in Batches)
            {
                var file = provider.Encryption.Encode(batch.Plain, Marker);
                bytes += Publisher.Measure(file);
                var directory = batch.DirectoryAt(now);
                draft.AddStreamWrite(new(WriteKind.Append, directory, file));
                if (batch.Name is { } name)
                {
                    var owner = provider.Encryption.Encode(TimeoutPointer.Format(new(name, $"{target.Grain}")), Marker);
                    var pointers = TimeoutPointer.DirectoryOf(provider.Store.Files, directory, target.Path, name);
                    draft.AddStreamWrite(new(WriteKind.Append, pointers, owner));
                }
            }

            return bytes;
        }
    }
}
