using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Threading.Channels;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// The only writer of a connection. Responses arrive from any thread in any order, and queued responses share one flush.
/// </summary>
/// <param name="output">The connection's output.</param>
/// <param name="options">The limits for clients that do not read.</param>
/// <param name="onSent">Receives the number of freed <see cref="DoozerGatewayOptions.MaxOutstanding"/> slots. A slot is held
/// until its response is sent, so the gateway soon stops reading from a client that does not read.</param>
/// <param name="onFailed">Called once when sending fails, with a reason if the client is at fault.</param>
/// <param name="clock">Times out a flush.</param>
internal sealed class ResponseSender(
    PipeWriter output, DoozerGatewayOptions options, Action<int> onSent, Action<string?> onFailed, TimeProvider clock)
{
    private const int FlushBytes = 64 * 1024;

    private readonly Channel<Outgoing> _queue = Channel.CreateUnbounded<Outgoing>(new() { SingleReader = true });
    private long _unsent;
    private int _failed;
    private int _slotsToFree;

    /// <summary>Queues a response, or drops it if the connection has closed.</summary>
    public void Send(Response response, bool holdsSlot)
    {
        var size = response.CalculateSize();
        var unsent = Interlocked.Add(ref _unsent, size + FrameReader.HeaderBytes);
        if (!_queue.Writer.TryWrite(new(response, size, holdsSlot)))
        {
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
            while (await _queue.Reader.WaitToReadAsync())
            {
                if (!await SendQueuedAsync())
                {
                    Fail(null);
                    return;
                }
            }
        }
        catch (TimeoutException)
        {
            Fail($"it read nothing for {options.SendTimeout.TotalSeconds:0.###} s");
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException or InvalidOperationException)
        {
            // The connection broke or was aborted during a write.
            Fail(null);
        }
        finally
        {
            Complete();
        }
    }

    private async ValueTask<bool> SendQueuedAsync()
    {
        var unflushed = 0L;
        while (Volatile.Read(ref _failed) == 0 && _queue.Reader.TryRead(out var next))
        {
            Write(next);
            _slotsToFree += next.HoldsSlot ? 1 : 0;
            unflushed += next.Size + FrameReader.HeaderBytes;
            if (unflushed >= FlushBytes)
            {
                if (!await FlushAsync(unflushed))
                {
                    return false;
                }

                unflushed = 0;
            }
        }

        return Volatile.Read(ref _failed) == 0 && (unflushed == 0 || await FlushAsync(unflushed));
    }

    private void Write(in Outgoing next)
    {
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(FrameReader.HeaderBytes), next.Size);
        output.Advance(FrameReader.HeaderBytes);
        next.Response.WriteTo(output);
    }

    private async ValueTask<bool> FlushAsync(long bytes)
    {
        var flush = output.FlushAsync();
        var result = flush.IsCompleted ? await flush : await flush.AsTask().WaitAsync(options.SendTimeout, clock);
        Interlocked.Add(ref _unsent, -bytes);
        if (_slotsToFree > 0)
        {
            onSent(_slotsToFree);
            _slotsToFree = 0;
        }

        return !result.IsCompleted && !result.IsCanceled;
    }

    private void Fail(string? reason)
    {
        Complete();
        if (Interlocked.Exchange(ref _failed, 1) == 0)
        {
            onFailed(reason);
        }
    }

    private readonly record struct Outgoing(Response Response, int Size, bool HoldsSlot);
}
