namespace Orleans.Doozer.Runtime.Transfers;

/// <summary>One direction of a connection, as a user of a <see cref="TransferShare"/>.</summary>
/// <param name="share">The share.</param>
/// <param name="disconnect">Closes the connection with a reason, which must lead to the release of its reservations.</param>
internal sealed class TransferClient(TransferShare share, Action<string> disconnect)
{
    private long _progressAt;
    private int _pendingWrites;

    /// <summary>Gets or sets the name of the access token. All clients without one count as one owner.</summary>
    public string? Token { get; set; }

    /// <summary>Gets the timestamp at which bytes last moved.</summary>
    public long ProgressAt => Volatile.Read(ref _progressAt);

    /// <summary>Gets whether the client waits for the node, for example for its rate or a slow disk. That is no stall.</summary>
    public bool HasPendingWrites => Volatile.Read(ref _pendingWrites) > 0;

    /// <summary>Records that a write has arrived completely. Its own deadline then limits how long it holds memory.</summary>
    public void BeginWrite() => Interlocked.Increment(ref _pendingWrites);

    public void EndWrite()
    {
        ReportProgress();
        Interlocked.Decrement(ref _pendingWrites);
    }

    public void ReportProgress() => Volatile.Write(ref _progressAt, share.Time.GetTimestamp());

    public void Disconnect(string reason) => disconnect(reason);

    /// <summary>Reserves memory, or returns null if the client would have to wait.</summary>
    public IDisposable? TryReserve(TransferSize size) => share.TryReserve(this, size, force: false);

    /// <summary>Counts memory that is already in use.</summary>
    public IDisposable Add(TransferSize size) => share.TryReserve(this, size, force: true)!;

    /// <summary>Waits for the client's turn, and reserves memory.</summary>
    public Task<IDisposable> ReserveAsync(long bytes, CancellationToken cancellationToken) =>
        share.ReserveAsync(this, bytes, cancellationToken);
}

/// <summary>The memory that a message holds.</summary>
/// <param name="OwnBytes">The bytes that belong to this message alone.</param>
/// <param name="Values">The store's values that it refers to. Each counts once for all messages.</param>
internal readonly record struct TransferSize(long OwnBytes, params ReadOnlyMemory<byte>[] Values)
{
    public long TotalBytes => OwnBytes + Values.Sum(static value => (long)value.Length);
}
