using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Threading.Channels;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// The only writer of a connection. Responses arrive from any thread in any order, and queued responses share one flush.
/// </summary>
/// <param name="output">The connection's output.</param>
/// <param name="options">The limits for clients that do not read.</param>
/// <param name="budget">Sizes the slices of large responses.</param>
/// <param name="transfers">Is notified of progress.</param>
/// <param name="onSent">Receives the number of sent responses, and how many of them held a slot. A slot is held until its
/// response is sent, so the gateway soon stops reading from a client that does not read.</param>
/// <param name="onFailed">Called once when sending fails, with a reason if the client is at fault.</param>
/// <param name="clock">Times out a flush.</param>
internal sealed class ResponseSender(
    PipeWriter output, DoozerGatewayOptions options, TransferBudget budget, TransferClient transfers, Action<int, int> onSent,
    Action<string?> onFailed, TimeProvider clock)
{
    private const int FlushBytes = 64 * 1024;

    private readonly Channel<OutgoingResponse> _queue = Channel.CreateUnbounded<OutgoingResponse>(new() { SingleReader = true });
    private long _unsent;
    private int _failed;
    private int _unflushedBytes;
    private int _unflushedResponses;
    private int _slotsToFree;

    /// <summary>Queues a response, or drops it if the connection has closed.</summary>
    public void Send(OutgoingResponse response)
    {
        var size = response.Size;
        var unsent = Interlocked.Add(ref _unsent, size + FrameReader.HeaderBytes);
        if (!_queue.Writer.TryWrite(response))
        {
            response.Reservation?.Dispose();
            return;
        }

        // The limit applies to a backlog; a single response may be of any size.
        if (unsent > options.MaxUnsentBytes && unsent > size + FrameReader.HeaderBytes)
        {
            Fail($"more than {options.MaxUnsentBytes} bytes are unread");
        }
    }

    /// <summary>Closes the queue. <see cref="RunAsync"/> completes once the queued responses are sent.</summary>
    public void Complete() => _queue.Writer.TryComplete();

    /// <summary>Sends responses until <see cref="Complete"/> is called or sending fails.</summary>
    public async Task RunAsync()
    {
        try
        {
            while (Volatile.Read(ref _failed) == 0 && await _queue.Reader.WaitToReadAsync())
            {
                await SendQueuedAsync();
            }
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException or InvalidOperationException)
        {
            // The connection broke or was aborted during a write.
            Fail(null);
        }
        finally
        {
            Complete();
            while (_queue.Reader.TryRead(out var unsent))
            {
                unsent.Reservation?.Dispose();
            }
        }
    }

    private async ValueTask SendQueuedAsync()
    {
        while (Volatile.Read(ref _failed) == 0 && _queue.Reader.TryRead(out var next))
        {
            using var reservation = next.Reservation;
            BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(FrameReader.HeaderBytes), next.Size);
            output.Advance(FrameReader.HeaderBytes);
            _unflushedBytes += FrameReader.HeaderBytes;
            if (next.Encoded is { } encoded)
            {
                foreach (var part in encoded.Parts)
                {
                    await budget.SendSlicedAsync(part, WriteSliceAsync);
                }
            }
            else
            {
                next.Response.WriteTo(output);
                _unflushedBytes += next.Size;
            }

            _unflushedResponses++;
            _slotsToFree += next.HoldsSlot ? 1 : 0;
            if (_unflushedBytes >= FlushBytes)
            {
                await FlushAsync();
            }
        }

        if (Volatile.Read(ref _failed) == 0 && _unflushedResponses > 0)
        {
            await FlushAsync();
        }
    }

    private ValueTask WriteSliceAsync(ReadOnlyMemory<byte> slice)
    {
        output.Write(slice.Span);
        _unflushedBytes += slice.Length;
        return _unflushedBytes >= budget.WriteBufferBytes ? FlushAsync() : default;
    }

    private async ValueTask FlushAsync()
    {
        var flush = output.FlushAsync();
        var result = flush.IsCompleted ? await flush : await WaitForClientAsync(flush.AsTask());
        transfers.ReportProgress();
        Interlocked.Add(ref _unsent, -_unflushedBytes);
        onSent(_unflushedResponses, _slotsToFree);
        _unflushedBytes = _unflushedResponses = _slotsToFree = 0;
        if (result.IsCompleted || result.IsCanceled)
        {
            throw new IOException("the connection has closed");
        }
    }

    private async Task<FlushResult> WaitForClientAsync(Task<FlushResult> flush)
    {
        try
        {
            return await flush.WaitAsync(options.SendTimeout, clock);
        }
        catch (TimeoutException)
        {
            Fail($"it read nothing for {options.SendTimeout.TotalSeconds:0.###} s");

            // Kestrel cannot close a TLS stream while a write is pending.
            output.CancelPendingFlush();
            await flush;
            return new(isCanceled: true, isCompleted: false);
        }
    }

    private void Fail(string? reason)
    {
        Complete();
        if (Interlocked.Exchange(ref _failed, 1) == 0)
        {
            onFailed(reason);
        }
    }
}
