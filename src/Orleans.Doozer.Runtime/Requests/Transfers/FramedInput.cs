using System.Buffers;
using System.IO.Pipelines;

namespace Orleans.Doozer.Runtime.Transfers;

/// <summary>
/// Reads an Orleans connection, and reserves memory for a large message before it reads the rest. The sender waits meanwhile,
/// provided that the transport limits how far it reads ahead.
/// </summary>
internal sealed class FramedInput(PipeReader input, TransferClient client, CancellationToken closed) : PipeReader
{
    // The lengths of the header and of the body.
    private const int PrefixBytes = 2 * sizeof(int);
    private ReadOnlySequence<byte> _buffer;
    private bool _isPastPreamble;
    private long _frameBytes;
    private IDisposable? _reservation;

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (_frameBytes > TransferBudget.SmallBytes)
        {
            client.ReportProgress();
            try
            {
                _reservation ??= await client.ReserveAsync(_frameBytes, closed).ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // The connection has closed, which the read reports.
            }
        }

        var result = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
        _buffer = result.Buffer;
        return result;
    }

    public override bool TryRead(out ReadResult result)
    {
        // Only an asynchronous read can wait for memory.
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        var rest = new SequenceReader<byte>(_buffer.Slice(consumed));
        if (rest.Length < _buffer.Length)
        {
            // Orleans consumes its preamble, which has another format, as a whole.
            _isPastPreamble = true;
            Release();
        }

        _frameBytes = 0;
        if (_isPastPreamble && rest.TryReadLittleEndian(out int header) && rest.TryReadLittleEndian(out int body))
        {
            _frameBytes = PrefixBytes + (long)header + body;
        }

        input.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => input.CancelPendingRead();

    public override void Complete(Exception? exception = null)
    {
        Release();
        input.Complete(exception);
    }

    /// <summary>Releases the memory of the current message.</summary>
    public void Release() => Interlocked.Exchange(ref _reservation, null)?.Dispose();
}
