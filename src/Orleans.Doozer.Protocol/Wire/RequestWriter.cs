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
    private const int KeptBytes = 64 * 1024;
    private readonly Lock gate = new();
    private ArrayBufferWriter<byte> coming = new();
    private ArrayBufferWriter<byte> leaving = new();
    private bool isWriting;

    /// <summary>Queues a request.</summary>
    /// <param name="request">The request, with its tag.</param>
    /// <param name="isAlone">
    /// True if no other request is pending, in which case the write starts immediately. Otherwise, it is queued behind the thread
    /// pool's other work, which is mostly callers that are about to send their next request. Batching them saves system calls,
    /// which are most of the cost of a small request.
    /// </param>
    public void Send(IMessage request, bool isAlone)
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

        if (isAlone)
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
        BinaryPrimitives.WriteInt32BigEndian(coming.GetSpan(sizeof(int)), size);
        coming.Advance(sizeof(int));
        request.WriteTo(coming);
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
            if (leaving.Capacity > KeptBytes)
            {
                leaving = new();
            }

            leaving.ResetWrittenCount();
            (coming, leaving) = (leaving, coming);
            bytes = leaving.WrittenMemory;
            isWriting = bytes.Length > 0;
            return isWriting;
        }
    }
}
