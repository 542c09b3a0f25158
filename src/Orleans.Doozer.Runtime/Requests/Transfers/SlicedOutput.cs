using System.IO.Pipelines;

namespace Orleans.Doozer.Runtime.Transfers;

/// <summary>
/// Writes to an Orleans connection. Orleans serializes a whole message at once; this writer counts a large one against the budget
/// until it has sent the last slice.
/// </summary>
internal sealed class SlicedOutput(PipeWriter output, TransferClient client, TransferBudget budget, ReplyPacer pacer) : PipeWriter
{
    /// <summary>The size above which a message is counted.</summary>
    public const int LargeBytes = 16 << 10;

    // Replies that another silo sends through this gateway were paced by that silo's budget, not by this one.
    private const int MaxOverdraftFactor = 4;
    private readonly Queue<(ReadOnlyMemory<byte> Data, IDisposable Reservation)> _backlog = new();
    private byte[]? _buffer;
    private FlushResult _flushed;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (sizeHint <= LargeBytes && _backlog.Count == 0)
        {
            _buffer = null;
            return output.GetMemory(sizeHint);
        }

        _buffer = GC.AllocateUninitializedArray<byte>(Math.Max(sizeHint, TransferBudget.SmallBytes));
        return _buffer;
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        if (_buffer is not { } buffer)
        {
            output.Advance(bytes);
            return;
        }

        _buffer = null;
        if (budget.Responses.Used > MaxOverdraftFactor * budget.Responses.Limit)
        {
            client.Disconnect("the node has no memory for more responses");
        }

        _backlog.Enqueue((buffer.AsMemory(0, bytes), client.Add(new(buffer.Length))));
        if (bytes > LargeBytes)
        {
            pacer.OnSerialized(bytes);
        }
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        _backlog.Count == 0 ? output.FlushAsync(cancellationToken) : SendBacklogAsync(cancellationToken);

    public override void CancelPendingFlush() => output.CancelPendingFlush();

    public override void Complete(Exception? exception = null)
    {
        while (_backlog.TryDequeue(out var unsent))
        {
            unsent.Reservation.Dispose();
        }

        output.Complete(exception);
    }

    private async ValueTask<FlushResult> SendBacklogAsync(CancellationToken cancellationToken)
    {
        while (_backlog.TryDequeue(out var next))
        {
            using var reservation = next.Reservation;
            await budget.SendSlicedAsync(next.Data, SendAsync).ConfigureAwait(false);
        }

        return _flushed;

        async ValueTask SendAsync(ReadOnlyMemory<byte> slice)
        {
            if (!_flushed.IsCompleted && !_flushed.IsCanceled)
            {
                _flushed = await output.WriteAsync(slice, cancellationToken).ConfigureAwait(false);
                client.ReportProgress();
            }
        }
    }
}
