namespace Orleans.Doozer.Streaming;

/// <summary>Appends the batches of some commits, on the condition that each provider's encryption is unchanged.</summary>
/// <param name="doozer">The state's store.</param>
/// <param name="commits">The commits.</param>
/// <param name="requireSameStore">Throws unless a provider uses that store.</param>
internal sealed class EventsPart(IDoozer doozer, List<StagedCommit> commits, Func<StreamStore, ValueTask> requireSameStore)
    : WritePart
{
    /// <summary>The most batches in one write. The state, a mark and the encryption markers take the other parts.</summary>
    public const int MaxBatches = DoozerTransaction.MaxParts - 8;

    private readonly List<Share> _shares = GroupByProvider(commits);
    private int _changedMarkers;

    public override async ValueTask PrepareAsync(WriteDraft draft, CancellationToken cancellationToken)
    {
        foreach (var share in _shares)
        {
            await requireSameStore(share.Provider.Store).ConfigureAwait(false);
        }

        // Reading the store's clock takes a write.
        DateTimeOffset now = default;
        if (_shares.Exists(static share => share.Batches.Exists(static batch => batch.IsDelayed)))
        {
            now = await doozer.GetTimeAsync(cancellationToken).ConfigureAwait(false);
        }

        foreach (var share in _shares)
        {
            share.Marker = await share.Provider.PrepareAppendAsync().ConfigureAwait(false);
            draft.Require(share.Provider.Encryption.ConditionOf(share.Marker));
            draft.Hold(await share.Provider.Publisher.ReserveAsync(share.AppendTo(draft, now)).ConfigureAwait(false));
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

    public override void OnCommitted(Revision revision) => commits.ForEach(static commit => commit.IsWritten = true);

    private static List<Share> GroupByProvider(List<StagedCommit> commits)
    {
        var shares = new List<Share>(1);
        var count = 0;
        foreach (var commit in commits)
        {
            count += commit.Batches.Length;
            foreach (var batch in commit.Batches)
            {
                var share = shares.Find(each => each.Provider == batch.Provider);
                if (share is null)
                {
                    share = new(batch.Provider);
                    shares.Add(share);
                }

                share.Batches.Add(batch);
            }
        }

        if (count > MaxBatches)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"the write has {count} batches, and the limit is {MaxBatches}; publish to fewer streams in each commit");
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
        public int AppendTo(WriteDraft draft, DateTimeOffset now)
        {
            var bytes = 0;
            foreach (var batch in Batches)
            {
                var file = provider.Encryption.Encode(batch.Plain, Marker);
                bytes += Publisher.Measure(file);
                draft.AddStreamWrite(new(WriteKind.Append, batch.DirectoryAt(now), file));
            }

            return bytes;
        }
    }
}
