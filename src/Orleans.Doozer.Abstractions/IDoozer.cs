namespace Orleans.Doozer;

/// <summary>
/// Provides access to a store: a tree of small files (keys and their values) with one global revision. Reads are linearizable by
/// default, and an acknowledged write is durable on a majority. All methods are thread-safe.
/// </summary>
/// <remarks>
/// Methods throw <see cref="DoozerBadPathException"/> for an invalid path, and <see cref="DoozerUnavailableException"/> if the
/// store did not respond in time and nothing was changed. Writes throw <see cref="DoozerOutcomeUnknownException"/> if they may or
/// may not have been applied. A read at a revision older than the retained history throws <see cref="DoozerTooLateException"/>.
/// </remarks>
public interface IDoozer
{
    /// <summary>Gets the store's name.</summary>
    string Store { get; }

    /// <summary>Reads a file, or returns null if it does not exist.</summary>
    /// <exception cref="DoozerException">With <see cref="DoozerErrorCode.IsDirectory"/> when the path is a directory.</exception>
    Task<DoozerEntry?> GetAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Writes a file if its revision is exactly <paramref name="expected"/>, and creates it and its directories as needed. Pass
    /// the revision that you read, <see cref="Revision.Missing"/> to create the file, or <see cref="Revision.Clobber"/> to write
    /// unconditionally. An ephemeral file becomes persistent; to keep its lease, pass that to a transaction's <c>Set</c>.
    /// </summary>
    /// <returns>The revision of the change.</returns>
    /// <exception cref="DoozerRevisionMismatchException">The file has a different revision, or was deleted.</exception>
    /// <exception cref="DoozerException"><see cref="DoozerErrorCode.IsDirectory"/>, <see cref="DoozerErrorCode.NotDirectory"/>,
    /// <see cref="DoozerErrorCode.LimitExceeded"/>.</exception>
    Task<Revision> SetAsync(
        string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken = default);

    /// <summary>Creates a file that does not exist.</summary>
    /// <returns>The revision of the change, which can serve as a fencing token.</returns>
    /// <exception cref="DoozerRevisionMismatchException">The file already exists.</exception>
    Task<Revision> CreateAsync(string path, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default);

    /// <summary>
    /// Deletes a file if its revision is exactly <paramref name="expected"/>. With <see cref="Revision.Clobber"/>, the call
    /// succeeds and consumes a revision even if the file does not exist.
    /// </summary>
    /// <returns>The revision of the change.</returns>
    /// <exception cref="DoozerRevisionMismatchException">The file has a different revision, or was deleted.</exception>
    /// <exception cref="DoozerException">The path is a directory (<see cref="DoozerErrorCode.IsDirectory"/>). To remove one,
    /// delete its files.</exception>
    Task<Revision> DeleteAsync(string path, Revision expected, CancellationToken cancellationToken = default);

    /// <summary>
    /// Applies several changes atomically. <see cref="TransactionExtensions"/> provides a fluent way to build them.
    /// </summary>
    /// <param name="transaction">The conditions, and the changes to apply if they hold or fail.</param>
    /// <param name="read">Paths to read immediately after the transaction, whether or not its conditions held.</param>
    /// <param name="cancellationToken">Cancels the wait. The transaction may still be applied.</param>
    /// <returns>Whether the conditions held, and the results of the reads.</returns>
    /// <exception cref="DoozerException">A change is invalid or a limit was exceeded, so nothing was changed.</exception>
    /// <exception cref="DoozerTooLateException">
    /// The transaction was applied, but its reply was lost for so long that the results of its reads are no longer in the
    /// history.
    /// </exception>
    Task<TransactionResult> CommitAsync(
        DoozerTransaction transaction, IReadOnlyList<string>? read = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Waits for a lock and holds it until it is disposed. Waiters acquire the lock in FIFO order. If the holder's process
    /// crashes, the next waiter acquires it when the lease expires, after 10 s by default. A canceled wait leaves the queue.
    /// </summary>
    /// <param name="target">
    /// The lock's name, which can be any text. Use <see cref="LockTarget"/> for shared locks and semaphores.
    /// </param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    Task<IDoozerLock> AcquireLockAsync(LockTarget target, CancellationToken cancellationToken = default);

    /// <summary>Waits at most <paramref name="timeout"/> for a lock, and holds it until it is disposed.</summary>
    /// <param name="target">The lock's name.</param>
    /// <param name="timeout">The maximum wait. Zero does not wait for another holder.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock, or null if it was not acquired in time.</returns>
    Task<IDoozerLock?> TryAcquireLockAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken = default);

    /// <summary>Acquires a lease and renews it until it is disposed.</summary>
    /// <param name="time">The TTL, from 1 s to 24 h: how long files bound to the lease outlive this process.</param>
    /// <param name="cancellationToken">Cancels the wait. A lease already granted expires after its TTL.</param>
    Task<IDoozerLease> TakeLeaseAsync(TimeSpan time, CancellationToken cancellationToken = default);

    /// <summary>
    /// Renews leases for their full TTL, or queries them. <see cref="TakeLeaseAsync"/> renews its lease automatically.
    /// </summary>
    /// <param name="leases">At most 10,000 leases.</param>
    /// <param name="prolong">Whether to renew the leases that have not expired.</param>
    /// <param name="cancellationToken">Cancels the wait. The leases may still be renewed.</param>
    /// <returns>The remaining time of each lease, measured from before this call, or null if it has expired.</returns>
    Task<IReadOnlyList<TimeSpan?>> AskLeasesAsync(
        IReadOnlyList<LeaseId> leases, bool prolong, CancellationToken cancellationToken = default);

    /// <summary>Reads the metadata of a path.</summary>
    Task<DoozerStat> StatAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default);

    /// <summary>Lists the names in a directory, in byte order.</summary>
    /// <exception cref="DoozerException">
    /// <see cref="DoozerErrorCode.NoEntry"/> or <see cref="DoozerErrorCode.NotDirectory"/>.
    /// </exception>
    Task<IReadOnlyList<string>> ListAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default);

    /// <summary>Enumerates the files that match a glob, in byte order of names and as of one revision.</summary>
    /// <remarks>A file that has been deleted and <see cref="PurgeExtensions.PurgeAsync">purged</see> since is omitted.</remarks>
    IAsyncEnumerable<DoozerEntry> WalkAsync(
        string glob, DoozerRead read = default, CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads one page of the files that match a glob, in the order of <see cref="WalkAsync"/>. Unlike a walk, each page can have
    /// its own revision, so a caller can follow a directory that grows.
    /// </summary>
    /// <param name="glob">The pattern.</param>
    /// <param name="after">The path after which the page starts, or null to start at the first file. It need not exist.</param>
    /// <param name="limit">The maximum number of files. A node returns at most 1,000, and ends a page after about 1 MiB.</param>
    /// <param name="read">The consistency level.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="limit"/> is not positive.</exception>
    Task<DoozerPage> ReadPageAsync(
        string glob, string? after, int limit, DoozerRead read = default, CancellationToken cancellationToken = default);

    /// <summary>Waits for the first change to a matching file at or after <paramref name="from"/>.</summary>
    /// <exception cref="DoozerTooLateException">
    /// <paramref name="from"/> is older than the retained history, or belongs to a different store.
    /// </exception>
    Task<DoozerEvent> WaitAsync(string glob, Revision from, CancellationToken cancellationToken = default);

    /// <summary>
    /// Streams every change to matching files in order and exactly once, starting at <paramref name="from"/>, or now if that is
    /// null. The watch resumes automatically if its node or gateway fails.
    /// </summary>
    /// <remarks>
    /// "Now" is the time of this call, not of the first enumeration. The watch receives every change made through this client
    /// after the call. It also receives every change that another client makes after a later request of this client has
    /// completed, other than a local read. So before you ask another process to make a change, await a request such as
    /// <see cref="RevisionAsync"/>. A watch that is never enumerated costs nothing. One that is enumerated late first replays the
    /// history, if it is still retained.
    /// </remarks>
    /// <exception cref="DoozerTooLateException">
    /// The required history is no longer retained, or the cluster was bootstrapped again or restored. Read the current state and
    /// watch from its revision.
    /// </exception>
    IAsyncEnumerable<DoozerEvent> WatchAsync(string glob, Revision? from = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Streams changes like <see cref="WatchAsync(string, Revision?, CancellationToken)"/>, and can also report its progress and
    /// the changes that were purged.
    /// </summary>
    /// <exception cref="DoozerTooLateException">The history is no longer retained, or the store was replaced.</exception>
    /// <exception cref="NotSupportedException">This is a wrapper of the client that does not forward this method.</exception>
    IAsyncEnumerable<DoozerEvent> WatchAsync(WatchOptions options, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException(
            $"The watch was not started: {GetType().Name} lacks WatchAsync(WatchOptions). Forward that method to the client.");

    /// <summary>Reads the store's revision.</summary>
    Task<Revision> RevisionAsync(DoozerRead read = default, CancellationToken cancellationToken = default);

    /// <summary>Consumes a revision without changing any file, which proves that the store accepts writes.</summary>
    Task<Revision> NopAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Reads the store's time, which is the leader's clock as replicated to all nodes. It is not earlier than the time of any
    /// change acknowledged before this call. The call costs a write, but consumes no revision.
    /// </summary>
    /// <remarks>
    /// If the leader's clock differs by more than 2 s from those of a majority, the store uses theirs. If the clocks are set back
    /// by up to a minute, the store's time pauses until they catch up. With a larger difference, the time moves back.
    /// </remarks>
    Task<DateTimeOffset> GetTimeAsync(CancellationToken cancellationToken = default);
}
