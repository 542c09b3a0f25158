using Orleans.Doozer.Grains;
using Orleans.Serialization.Invocation;

namespace Orleans.Doozer.Runtime.Transfers;

/// <summary>
/// Delays large replies to Orleans clients until the budget has room, because Orleans copies a value for each reply. The memory
/// stays reserved until a <see cref="SlicedOutput"/> counts the copy.
/// </summary>
internal sealed class ReplyPacer(TransferShare share) : IIncomingGrainCallFilter
{
    // Orleans writes up to 8 KiB of a message directly to the connection.
    private const int LargeReplyBytes = SlicedOutput.LargeBytes + (8 << 10);

    // After 0.6 s of silence, a client sends its request again, and the node would send the reply twice.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(400);

    // A reply is never serialized here if its client has left, or is connected to another silo.
    private static readonly TimeSpan SerializationTimeout = TimeSpan.FromMilliseconds(250);

    // Its reservations expire, so it has nothing to disconnect.
    private readonly TransferClient _client = new(share, static _ => { });
    private readonly Lock _lock = new();
    private readonly List<(long Bytes, IDisposable Reservation)> _unserialized = [];

    public Task Invoke(IIncomingGrainCallContext context)
    {
        var contract = context.InterfaceMethod.DeclaringType;
        var servesClients = contract == typeof(IStoreGrain) || contract == typeof(IWatchGrain)
            || contract == typeof(IStoreWatchGrain) || contract == typeof(IDirectoryGrain);
        return servesClients ? PaceAsync(context) : context.Invoke();
    }

    /// <summary>Releases the reservation for a message. A connection cannot identify a reply, so the sizes are matched.</summary>
    public void OnSerialized(long bytes)
    {
        lock (_lock)
        {
            if (_unserialized.Count > 0)
            {
                Release(_unserialized.MinBy(reply => Math.Abs(reply.Bytes - bytes)));
            }
        }
    }

    private static long SizeOf(object? reply) => reply switch
    {
        GetReply file => SizeOf(file.Entry),
        WriteReply write => SizeOf(write.Found),
        WatchStreamReply changes => SizeOf(changes.Events),
        WatchReply changes => SizeOf(changes.Events),
        WalkReply files => SizeOf(files.Entries),
        ListReply names => SizeOf(names.Names),
        DoozerEntry file => file.Path.Length + file.Value.Length,
        DoozerFound file => file.Path.Length + file.Value.Length,
        DoozerEvent change => change.Path.Length + change.Value.Length + SizeOf(change.Previous),
        string name => name.Length,
        object?[] items => items.Sum(SizeOf),
        _ => 0,
    };

    private async Task PaceAsync(IIncomingGrainCallContext context)
    {
        await context.Invoke();
        var bytes = SizeOf(context.Result);
        if (bytes > LargeReplyBytes)
        {
            _ = HoldAsync((bytes, _client.TryReserve(new(bytes)) ?? await WaitAsync(context, bytes)));
        }
    }

    private async Task<IDisposable> WaitAsync(IIncomingGrainCallContext context, long bytes)
    {
        // A waiting reply would hold memory too, so a read is discarded and repeated.
        var isRead = context.Result is GetReply or GetReply[] or WalkReply or ListReply;
        if (isRead)
        {
            context.Response = Response.Completed;
        }

        IDisposable? reservation = null;
        using var timeout = new CancellationTokenSource(MaxWait, share.Time);
        try
        {
            reservation = await _client.ReserveAsync(bytes, timeout.Token);
            if (isRead)
            {
                await context.Invoke();
            }

            return reservation;
        }
        catch (OperationCanceledException) when (reservation is null)
        {
            // Clients treat an exception as a lost reply: they repeat a write with its request ID, and reopen a watch stream.
            throw new DoozerUnavailableException(
                $"the reply was not sent: other responses fill their {share.Limit} bytes of the node's memory; "
                + "retry, or give the node more memory");
        }
        catch
        {
            reservation?.Dispose();
            throw;
        }
    }

    private async Task HoldAsync((long Bytes, IDisposable Reservation) reply)
    {
        lock (_lock)
        {
            _unserialized.Add(reply);
        }

        await Task.Delay(SerializationTimeout, share.Time).ConfigureAwait(false);
        lock (_lock)
        {
            Release(reply);
        }
    }

    private void Release((long Bytes, IDisposable Reservation) reply)
    {
        _unserialized.Remove(reply);
        reply.Reservation.Dispose();
    }
}
