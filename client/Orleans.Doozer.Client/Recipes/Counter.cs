namespace Orleans.Doozer;

/// <summary>
/// Implements a counter that many processes can update. The store adds atomically, so callers do not conflict. In a full store,
/// or through a wrapper of the client, the counter uses compare-and-set instead.
/// </summary>
/// <remarks>An addition keeps the file's deadline or lease. After its deadline, a counter starts again at 0.</remarks>
/// <param name="doozer">The store.</param>
/// <param name="path">The counter's file.</param>
public sealed class Counter(IDoozer doozer, string path)
{
    private readonly LeaseId _ttl;

    /// <summary>
    /// Creates a counter that expires, such as a rate limit. The TTL starts with the addition that creates the file. It does not
    /// apply to an existing file.
    /// </summary>
    /// <param name="doozer">The store.</param>
    /// <param name="path">The counter's file.</param>
    /// <param name="ttl">The TTL, from 1 ms to 3,650 days.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="ttl"/> is out of range.</exception>
    public Counter(IDoozer doozer, string path, TimeSpan ttl)
        : this(doozer, path) => _ttl = LeaseId.ExpiringAfter(ttl);

    /// <summary>Adds to the counter atomically.</summary>
    /// <returns>The new value.</returns>
    /// <exception cref="FormatException">The file does not contain a number.</exception>
    /// <exception cref="OverflowException">The sum has more than 64 bits.</exception>
    /// <exception cref="DoozerOutcomeUnknownException">The number may have been added.</exception>
    /// <exception cref="DoozerException">
    /// <see cref="DoozerErrorCode.UnknownVerb"/>: the counter is ephemeral, and a node's version cannot keep that.
    /// </exception>
    public async Task<long> AddAsync(long number, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(path);
        if (doozer is DoozerClient)
        {
            try
            {
                return await AddInStoreAsync(number, cancellationToken).ConfigureAwait(false);
            }
            catch (DoozerTooLateException exception)
            {
                // Any other exception would tell the caller that it may add again.
                throw new DoozerOutcomeUnknownException($"the new value of the counter {path} is unknown: {exception.Message}");
            }
            catch (DoozerException exception) when (exception.LacksRoom
                || exception.Code is DoozerErrorCode.BadCounter or DoozerErrorCode.UnknownVerb)
            {
                // Nothing was added. Compare-and-set reports the exact error, and a quota charges it the sum's exact length.
            }
        }

        return await CompareAndSetAsync(number, cancellationToken).ConfigureAwait(false);
    }

    // Each write names the file's lease, so an addition requires the lease that it expects. Other additions do not change that,
    // so it is repeated only if the file was created, deleted or replaced meanwhile.
    private async Task<long> AddInStoreAsync(long number, CancellationToken cancellationToken)
    {
        // A counter without a TTL usually exists and is persistent, which saves the read.
        var expected = _ttl.IsNone
            ? BoundTo(LeaseId.None)
            : ConditionOf(await doozer.StatAsync(path, default, cancellationToken).ConfigureAwait(false));
        while (true)
        {
            var added = await CommitAsync([expected], WriteKind.Add, number, cancellationToken).ConfigureAwait(false);
            if (added is { Succeeded: true })
            {
                return CounterFile.Parse(added.Found[0].Value.Span);
            }

            var actual = ConditionOf(added?.Found[0].Stat ?? default);
            if (actual == expected)
            {
                throw UnknownLease();
            }

            expected = actual;
        }
    }

    private async Task<long> CompareAndSetAsync(long number, CancellationToken cancellationToken)
    {
        Revision? rejected = null;
        while (true)
        {
            var file = await doozer.GetAsync(path, cancellationToken: cancellationToken).ConfigureAwait(false);
            if (file is not null && file.Revision == rejected)
            {
                throw UnknownLease();
            }

            var current = file is null ? 0 : CounterFile.Parse(file.Value.Span);
            var next = checked(number + current);
            var unchanged = new DoozerCompare(path, CompareKind.At, file?.Revision ?? Revision.Missing);
            DoozerCompare[] conditions = file is null ? [unchanged] : [unchanged, BoundTo(new(file.Lease))];
            var changed = await CommitAsync(conditions, WriteKind.Set, next, cancellationToken).ConfigureAwait(false);
            if (changed is { Succeeded: true })
            {
                return next;
            }

            // Another process changed the counter first, or it has expired. Retry with its new value.
            rejected = file?.Revision;
        }
    }

    /// <summary>Writes the file with the lease that its last condition requires, or else with the counter's TTL.</summary>
    /// <returns>The result, or null after deleting an expired file that the leader had not deleted yet.</returns>
    private async Task<TransactionResult?> CommitAsync(
        DoozerCompare[] conditions, WriteKind kind, long number, CancellationToken cancellationToken)
    {
        var exists = conditions[^1].Kind == CompareKind.Lease;
        var lease = exists ? conditions[^1].Lease : _ttl;
        var transaction = new DoozerTransaction(conditions, [new(kind, path, CounterFile.Format(number), lease)], []);
        try
        {
            return await doozer.CommitAsync(transaction, kind == WriteKind.Add ? [path] : [], cancellationToken)
                .ConfigureAwait(false);
        }
        catch (DoozerException exception) when (exception.Code == DoozerErrorCode.LeaseEnded)
        {
            if (!exists)
            {
                throw new DoozerException(DoozerErrorCode.UnknownVerb, Expiry.Unsupported);
            }
        }

        await doozer.If(path).IsBoundTo(lease).Delete(path).CommitAsync(cancellationToken).ConfigureAwait(false);
        return null;
    }

    private DoozerCompare ConditionOf(DoozerStat file) =>
        file.IsFile ? BoundTo(new(file.Lease)) : new(path, CompareKind.At, file.Revision);

    private DoozerCompare BoundTo(LeaseId lease) => new(path, CompareKind.Lease, Lease: lease);

    private DoozerException UnknownLease() => new(
        DoozerErrorCode.UnknownVerb,
        $"cannot add to {path}, because it is ephemeral and a node does not report its lease or deadline; nothing was changed; "
            + "upgrade all nodes");
}
