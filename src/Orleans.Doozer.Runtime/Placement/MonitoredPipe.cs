using System.IO.Pipelines;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>
/// Reports a connection's traffic to a <see cref="StallDetector"/>. A timeout on flushes would not do, because Orleans' socket
/// transport completes every flush at once.
/// </summary>
internal sealed class MonitoredPipe : IDuplexPipe
{
    private const long MinStalledBytes = 16 * 1024;

    /// <summary>Wraps a transport. <paramref name="onStalled"/> is called at most once, during a flush.</summary>
    public MonitoredPipe(IDuplexPipe transport, TimeProvider time, Action onStalled)
    {
        var detector = new StallDetector(MinStalledBytes);
        Input = new Reader(transport.Input, detector);
        Output = new Writer(transport.Output, detector, time, onStalled);
    }

    public PipeReader Input { get; }

    public PipeWriter Output { get; }

    private sealed class Reader(PipeReader input, StallDetector detector) : PipeReader
    {
        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        // Every read ends here, even one that returned only a part of a message.
        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            detector.OnReceived();
            input.AdvanceTo(consumed, examined);
        }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            input.ReadAsync(cancellationToken);

        public override bool TryRead(out ReadResult result) => input.TryRead(out result);

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);
    }

    private sealed class Writer(PipeWriter output, StallDetector detector, TimeProvider time, Action onStalled) : PipeWriter
    {
        private readonly long _started = time.GetTimestamp();
        private long _unflushedBytes;
        private bool _hasStalled;

        public override Memory<byte> GetMemory(int sizeHint = 0) => output.GetMemory(sizeHint);

        public override Span<byte> GetSpan(int sizeHint = 0) => output.GetSpan(sizeHint);

        public override void Advance(int bytes)
        {
            _unflushedBytes += bytes;
            output.Advance(bytes);
        }

        public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
        {
            if (!_hasStalled && detector.OnSent(_unflushedBytes, (long)time.GetElapsedTime(_started).TotalMilliseconds))
            {
                _hasStalled = true;
                onStalled();
            }

            _unflushedBytes = 0;
            return output.FlushAsync(cancellationToken);
        }

        public override void CancelPendingFlush() => output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => output.Complete(exception);
    }
}
