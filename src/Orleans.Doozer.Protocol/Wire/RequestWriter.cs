using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The single writer of a connection. Requests that are queued during a write are sent together.</summary>
/// <param name="stream">The connection's stream.</param>
/// <param name="onFailed">Called once if a write fails. Nothing is written after that.</param>
internal sealed class RequestWriter(Stream stream, Action<Exception> onFailed) : IThreadPoolWorkItem
{
    // A buffer that has grown beyond this size is not reused.
    private const int MaxRetainedBytes = 64 * 1024;
    private readonly Lock gate = new();
    private ArrayBufferWriter<byte> queued = new();
    private ArrayBufferWriter<byte> writing = new();
    private bool isWriting;

    /// <summary>Queues a request.</summary>
    /// <param name="request">The request, with its tag.</param>
    /// <param name="isOnlyRequest">
    /// True if no other request is pending, in which case the write starts immediately. Otherwise, it is queued behind the thread
    /// pool's other work, which is mostly callers that are about to send their next request. Batching them saves system calls,
    /// which are most of the cost of a small request.
    /// </param>
    public void Send(IMessage request, bool isOnlyRequest)
    {
        lock (gate)
        {
            Append(request);
            if (isWriting)
            {
                return;
            }

            isWriting = true;
        }

        if (isOnlyRequest)
        {
            Execute();
        }
        else
        {
            ThreadPool.UnsafeQueueUserWorkItem(this, preferLocal: false);
        }
    }

    /// <inheritdoc/>
    public void Execute() => _ = WriteAsync();

    private void Append(IMessage request)
    {
        var size = request.CalculateSize();
        BinaryPrimitives.WriteInt32BigEndian(queued.GetSpan(sizeof(int)), size);
        queued.Advance(sizeof(int));
        request.WriteTo(queued);
    }

    private async Task WriteAsync()
    {
        try
        {
            while (TryTake(out var bytes))
            {
                await stream.WriteAsync(bytes).ConfigureAwait(false);
            }
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            onFailed(exception);
        }
    }

    private bool TryTake(out ReadOnlyMemory<byte> bytes)
    {
        lock (gate)
        {
            if (writing.Capacity > MaxRetainedBytes)
            {
                writing = new();
            }

            writing.ResetWrittenCount();
            (queued, writing) = (writing, queued);
            bytes = writing.WrittenMemory;
            isWriting = bytes.Length > 0;
            return isWriting;
        }
    }
}
