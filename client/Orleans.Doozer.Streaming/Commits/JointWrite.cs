using System.Threading.RateLimiting;

namespace Orleans.Doozer.Streaming;

/// <summary>Adds the events and the marks of some commits to the transaction that writes their state.</summary>
internal sealed class JointWrite(StateCommitter owner, List<StagedCommit> commits) : IJointWrite
{
    /// <summary>The most batches in one write. The state, a mark and the encryption markers take the other parts.</summary>
    public const int MaxBatches = DoozerTransaction.MaxParts - 8;

    public async Task<TransactionResult> CommitAsync(IDoozer doozer, DoozerTransaction state, CancellationToken cancellationToken)
    {
        var shares = GroupByProvider();
        foreach (var share in shares)
        {
            await owner.RequireSameStoreAsync(share.Provider.Store).ConfigureAwait(false);
        }

        var result = await StreamEncryption.RetryAsync(TrySendAsync).ConfigureAwait(false);
        if (result.Succeeded)
        {
            commits.ForEach(static commit => commit.IsWritten = true);
        }
        else
        {
            await CheckMarkAsync(doozer, cancellationToken).ConfigureAwait(false);
        }

        return result;

        async Task<(TransactionResult Result, StreamEncryption? Changed)> TrySendAsync()
        {
            var sent = await SendAsync(doozer, shares, state, cancellationToken).ConfigureAwait(false);
            return (sent, sent.Succeeded ? null : await FindChangedEncryptionAsync(shares).ConfigureAwait(false));
        }
    }

    public void OnFailed(Exception failure) => owner.OnWriteFailed(commits, failure);

    private static async Task<StreamEncryption?> FindChangedEncryptionAsync(List<Share> shares)
    {
        StreamEncryption? changed = null;
        foreach (var share in shares)
        {
            var encryption = share.Provider.Encryption;
            encryption.Forget(share.Marker);
            if (await encryption.GetMarkerAsync().ConfigureAwait(false) != share.Marker)
            {
                changed = encryption;
            }
        }

        return changed;
    }

    private List<Share> GroupByProvider()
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

    private async Task<TransactionResult> SendAsync(
        IDoozer doozer, List<Share> shares, DoozerTransaction state, CancellationToken cancellationToken)
    {
        // Reading the store's clock takes a write.
        DateTimeOffset now = default;
        if (shares.Exists(static share => share.Batches.Exists(static batch => batch.IsDelayed)))
        {
            now = await doozer.GetTimeAsync(cancellationToken).ConfigureAwait(false);
        }

        List<DoozerCompare> conditions = [.. state.If];
        List<DoozerWrite> writes = [];
        List<RateLimitLease> rooms = [];
        try
        {
            foreach (var share in shares)
            {
                share.Marker = await share.Provider.PrepareAppendAsync().ConfigureAwait(false);
                conditions.Add(share.Provider.Encryption.ConditionOf(share.Marker));
                rooms.Add(await share.Provider.Publisher.ReserveAsync(share.AppendTo(writes, now)).ConfigureAwait(false));
            }

            // A mark's conditions already include its batch.
            string? cause = null;
            if (FindMark() is { } mark)
            {
                conditions.AddRange(mark.Conditions);
                writes.Add(mark.Write);
            }
            else
            {
                cause = FindCause();
            }

            var transaction = new DoozerTransaction([.. conditions], [.. writes, .. state.Then], []);
            return await HandlerRoom.CommitAsync(doozer, transaction, cause, cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            rooms.ForEach(static room => room.Dispose());
        }
    }

    // A state applies one event at a time.
    private MarkChange? FindMark() => commits.Find(static commit => commit.Mark is not null)?.Mark;

    private string? FindCause() =>
        commits.SelectMany(static commit => commit.Batches).FirstOrDefault(static batch => batch.Cause is not null).Cause;

    private async Task CheckMarkAsync(IDoozer doozer, CancellationToken cancellationToken)
    {
        if (FindMark() is { } mark)
        {
            var queued = await doozer.StatAsync(mark.Event.Batch, default, cancellationToken).ConfigureAwait(false);
            AppliedMarks.RequireQueued(mark.Event, queued.Revision);
        }
    }

    /// <summary>The batches of one provider, in their order.</summary>
    private sealed class Share(StreamAdapter provider)
    {
        public StreamAdapter Provider => provider;

        public List<OutgoingBatch> Batches { get; } = [];

        /// <summary>Gets or sets the marker of the latest try.</summary>
        public EncryptionMarker Marker { get; set; } = EncryptionMarker.Missing;

        /// <summary>Encodes the batches, and returns what they take of the publisher's window.</summary>
        public int AppendTo(List<DoozerWrite> writes, DateTimeOffset now)
        {
            var bytes = 0;
            foreach (var batch in Batches)
            {
                var file = provider.Encryption.Encode(batch.Plain, Marker);
                bytes += Publisher.Measure(file);
                writes.Add(new(WriteKind.Append, batch.DirectoryAt(now), file));
            }

            return bytes;
        }
    }
}
