using System.Threading.RateLimiting;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Appends batches, with at most 1 MiB in flight. The store's limits count only applied writes, so a burst could otherwise fill
/// the room that is left for grain state, and delay the writes that share the connection.
/// </summary>
internal sealed class Publisher(IDoozer doozer, TimeProvider time) : IDisposable
{
    private const int WindowBytes = BatchFile.MaxBytes;
    private const int MaxWaitingBytes = 64 << 20;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(15);

    private readonly SharedCommits _commits = new(doozer, time);
    private readonly ConcurrencyLimiter _window = new(new() { PermitLimit = WindowBytes, QueueLimit = MaxWaitingBytes });

    /// <summary>Returns what a file takes of the window.</summary>
    /// <exception cref="DoozerException">The file is too large.</exception>
    public static int Measure(ReadOnlyMemory<byte> file)
    {
        if (file.Length > BatchFile.MaxBytes)
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"the events were not published: their batch has {file.Length} bytes as stored, and the limit is 1 MiB; publish "
                    + "smaller batches, or store the data elsewhere and publish its address");
        }

        return BatchFile.CostOf(file.Length);
    }

    /// <summary>Appends a file, and returns its revision, or null if the condition does not hold.</summary>
    /// <param name="queue">The directory.</param>
    /// <param name="file">The batch.</param>
    /// <param name="condition">The condition.</param>
    /// <param name="cause">The path of the batch whose handler publishes, or null.</param>
    public async Task<Revision?> TryAppendAsync(
        string queue, ReadOnlyMemory<byte> file, DoozerCompare condition, string? cause = null)
    {
        using var room = await ReserveAsync(Measure(file)).ConfigureAwait(false);
        var append = new DoozerWrite(WriteKind.Append, queue, file);
        try
        {
            return await _commits.TryWriteAsync(append, condition).ConfigureAwait(false);
        }
        catch (DoozerException refusal) when (refusal.IsFull && cause is not null)
        {
            var result = await HandlerRoom.PublishAsync(doozer, new([condition], [append], []), cause, refusal)
                .ConfigureAwait(false);
            return result.Succeeded ? result.Revision : null;
        }
    }

    /// <summary>Waits for room in the window, which the caller holds until its write has completed.</summary>
    public async ValueTask<RateLimitLease> ReserveAsync(int bytes)
    {
        var room = await EnterAsync(Math.Min(bytes, WindowBytes)).ConfigureAwait(false);
        if (!room.IsAcquired)
        {
            throw CreateOverloadException($"{MaxWaitingBytes >> 20} MiB of this process's events are waiting for the store");
        }

        return room;
    }

    public void Dispose() => _window.Dispose();

    private static DoozerUnavailableException CreateOverloadException(string cause) =>
        new($"the events were not published: {cause}; check the cluster with 'doozer status', or publish fewer events at once");

    private async ValueTask<RateLimitLease> EnterAsync(int bytes)
    {
        // Most calls need no timer.
        var room = _window.AttemptAcquire(bytes);
        if (room.IsAcquired)
        {
            return room;
        }

        using var deadline = new CancellationTokenSource(MaxWait, time);
        try
        {
            return await _window.AcquireAsync(bytes, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw CreateOverloadException($"they waited {MaxWait.TotalSeconds} s behind earlier events of this process");
        }
    }
}
