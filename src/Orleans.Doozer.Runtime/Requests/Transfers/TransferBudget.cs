namespace Orleans.Doozer.Runtime.Transfers;

/// <summary>
/// The memory for clients' requests and responses on all transports. It is a part of the runtime's share of the
/// <see cref="MemoryBudget"/>. A connection can always transfer a few small messages, so leases and locks never wait for it.
/// </summary>
internal sealed class TransferBudget(long heap, TimeProvider time)
{
    /// <summary>The size up to which a message needs no reservation.</summary>
    public const int SmallBytes = MemoryBudget.SmallMessageBytes;

    /// <summary>Gets the budget of this process. Its listeners have separate hosts, but share one heap.</summary>
    public static TransferBudget Process { get; } = new(ProcessLimits.Memory, TimeProvider.System);

    /// <summary>Gets the share of large requests. One share for both directions could deadlock.</summary>
    public TransferShare Requests { get; } = new(heap / 32, time);

    /// <summary>Gets the share of large responses.</summary>
    public TransferShare Responses { get; } = new(heap / 32, time);

    /// <summary>Gets the account of the requests that connections run beyond their first few.</summary>
    public MemoryAccount Pipelining { get; } = new(heap / 32);

    /// <summary>Gets how many bytes a socket may read ahead, at most Kestrel's default.</summary>
    public long ReadBufferBytes { get; } = Math.Clamp(heap >> 14, 2 * SmallBytes, 1 << 20);

    /// <summary>Gets how many bytes may wait for a socket, at most Kestrel's default.</summary>
    public long WriteBufferBytes { get; } = Math.Clamp(heap >> 15, SmallBytes, 64 << 10);

    private MemoryAccount LargeSlices { get; } = new(heap / 256);

    /// <summary>
    /// Sends data in slices, so that a slow reader holds a copy of only one. Slices are large, and faster, while few are in use.
    /// </summary>
    /// <param name="data">The data.</param>
    /// <param name="sendAsync">Copies a slice to the connection, and completes when the connection can take the next.</param>
    public async ValueTask SendSlicedAsync(ReadOnlyMemory<byte> data, Func<ReadOnlyMemory<byte>, ValueTask> sendAsync)
    {
        const int LargeSliceBytes = 64 << 10;

        // With its TLS overhead, a small slice fits into a pooled array of 8 KiB.
        const int SmallSliceBytes = 7 << 10;
        while (!data.IsEmpty)
        {
            var isLarge = data.Length > SmallSliceBytes && LargeSlices.TryReserve(LargeSliceBytes);
            var length = Math.Min(data.Length, isLarge ? LargeSliceBytes : SmallSliceBytes);
            try
            {
                await sendAsync(data[..length]).ConfigureAwait(false);
                if (length < data.Length)
                {
                    // The kernel can take a whole value at once. Without turns, the last of many readers would hear nothing
                    // for so long that it takes the node for dead.
                    await Task.Yield();
                }
            }
            finally
            {
                if (isLarge)
                {
                    LargeSlices.Release(LargeSliceBytes);
                }
            }

            data = data[length..];
        }
    }
}
