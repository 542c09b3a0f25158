using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>A store that answers the lock code on the caller's thread. Its leases expire only when a test deletes them.</summary>
internal sealed class MemoryLockStore(TimeProvider time) : ILockStore
{
    public const int NamesPerPage = 4096;

    public MemoryFiles Files { get; } = new();

    public StoreMethod<DoozerTransaction> Grants { get; } = new();

    public StoreMethod<(LeaseId Lease, bool Prolong)> Renewals { get; } = new();

    public StoreMethod<(string Path, Revision Expected)> Revocations { get; } = new();

    public StoreMethod<DoozerTransaction> Appends { get; } = new();

    /// <summary>Gets the transactions that neither grant a lease nor append a queue entry.</summary>
    public StoreMethod<DoozerTransaction> Writes { get; } = new();

    public StoreMethod<string> Reads { get; } = new();

    public StoreMethod<(int Limit, Revision From, bool MayWait)> Lists { get; } = new();

    public StoreMethod<string> Walks { get; } = new();

    public StoreMethod<string> Watches { get; } = new();

    public StoreMethod<Revision> Waits { get; } = new();

    public ReleaseTimeout ReleaseTimeout { get; } = new(time);

    public StallMonitor Stalls { get; } = new(time, _ => { });

    public LeaseKeeper? Keeper { get; set; }

    public bool WaitsThroughOutages { get; set; }

    public string Store => "main";

    public DoozerUnavailableException CreateNoResponseException(LockTarget target) => new(target.Name);

    public Task<TransactionResult> CommitAsync(
        DoozerTransaction transaction, IReadOnlyList<string>? read, CancellationToken cancellationToken)
    {
        var method = transaction.Then switch
        {
            [{ Kind: WriteKind.Append }] => Appends,
            [var write] when LeaseId.TryParsePath(write.Path, out _) => Grants,
            _ => Writes,
        };
        return method.CallAsync(transaction, () => Files.Commit(transaction, read ?? []), cancellationToken);
    }

    public Task<IReadOnlyList<TimeSpan?>> AskLeasesAsync(
        IReadOnlyList<LeaseId> leases, bool prolong, CancellationToken cancellationToken) =>
        Renewals.CallAsync<IReadOnlyList<TimeSpan?>>(
            (leases.Single(), prolong), () => [Files.Exists(leases[0].Path) ? TimeSpan.FromDays(1) : null], cancellationToken);

    public Task<Revision> DeleteAsync(string path, Revision expected, CancellationToken cancellationToken) =>
        Revocations.CallAsync((path, expected), () => Files.Delete(path), cancellationToken);

    public Task<DoozerEntry?> GetAsync(string path, DoozerRead read, CancellationToken cancellationToken) =>
        Reads.CallAsync(path, () => Files.Get(path), cancellationToken);

    public Task<Revision> RevisionAsync(DoozerRead read, CancellationToken cancellationToken) => Task.FromResult(Files.Revision);

    public Task<ListReply> ListBeforeAsync(
        string path, string name, int limit, Revision from, bool mayWait, CancellationToken cancellationToken) =>
        Lists.CallAsync((limit, from, mayWait), () => Files.Read(() => ListBefore(path, name, limit)), cancellationToken);

    public IAsyncEnumerable<DoozerEntry> WalkAsync(string glob, DoozerRead read, CancellationToken cancellationToken)
    {
        return EnumerateAsync(Glob.Parse(glob));

        async IAsyncEnumerable<DoozerEntry> EnumerateAsync(Glob pattern)
        {
            var files = await Walks.CallAsync(glob, () => Files.All, cancellationToken).ConfigureAwait(false);
            foreach (var file in files.Where(file => pattern.IsMatch(file.Path)))
            {
                yield return file;
            }
        }
    }

    public async Task<DoozerEvent> WaitAsync(string glob, Revision from, CancellationToken cancellationToken)
    {
        var pattern = await Waits.CallAsync(from, () => Glob.Parse(glob), cancellationToken).ConfigureAwait(false);
        return await NextChangeAsync(pattern, from, cancellationToken).ConfigureAwait(false);
    }

    public IAsyncEnumerable<DoozerEvent> WatchAsync(string glob, Revision? from, CancellationToken cancellationToken)
    {
        return EnumerateAsync(from ?? Files.Revision.Next);

        async IAsyncEnumerable<DoozerEvent> EnumerateAsync(Revision next)
        {
            var pattern = await Watches.CallAsync(glob, () => Glob.Parse(glob), cancellationToken).ConfigureAwait(false);
            while (true)
            {
                var change = await NextChangeAsync(pattern, next, cancellationToken).ConfigureAwait(false);
                next = change.Revision.Next;
                yield return change;
            }
        }
    }

    public Task<Revision> SetAsync(
        string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<Revision> CreateAsync(string path, ReadOnlyMemory<byte> value, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IDoozerLock> AcquireLockAsync(LockTarget target, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IDoozerLock?> TryAcquireLockAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IDoozerLease> TakeLeaseAsync(TimeSpan time, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<DoozerStat> StatAsync(string path, DoozerRead read, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<IReadOnlyList<string>> ListAsync(string path, DoozerRead read, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<DoozerPage> ReadPageAsync(
        string glob, string? after, int limit, DoozerRead read, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public Task<DateTimeOffset> GetTimeAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    public Task<Revision> NopAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

    private ListReply ListBefore(string directory, string before, int limit)
    {
        var names = Files.List(directory).Where(name => string.CompareOrdinal(name, before) < 0).Reverse();
        return new(new(DoozerErrorCode.None, null, Files.Revision, 0), [.. names.Take(Math.Min(limit, NamesPerPage))], false)
        {
            BeforeExists = Files.Exists($"{directory}/{before}"),
        };
    }

    private async Task<DoozerEvent> NextChangeAsync(Glob pattern, Revision from, CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = Files.Changed;
            if (Array.Find(Files.History, change => change.Revision >= from && pattern.IsMatch(change.Path)) is { } found)
            {
                return found;
            }

            await changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }
}
