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
    private readonly Reader _reader;

    /// <summary>
    /// Wraps a transport. A flush calls <paramref name="onSilent"/> after each second without input, and
    /// <paramref name="onStalled"/> at most once.
    /// </summary>
    public MonitoredPipe(IDuplexPipe transport, TimeProvider time, Action onSilent, Action onStalled)
    {
        var detector = new StallDetector(MinStalledBytes);
        _reader = new Reader(transport.Input, detector, time);
        Output = new Writer(transport.Output, detector, time, onSilent, onStalled);
    }

    public PipeReader Input => _reader;

    public PipeWriter Output { get; }

    /// <summary>Gets the timestamp of the latest input.</summary>
    public long LastReceived => _reader.LastReceived;

    private sealed class Reader(PipeReader input, StallDetector detector, TimeProvider time) : PipeReader
    {
        private long _lastReceived;

        public long LastReceived => Volatile.Read(ref _lastReceived);

        public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

        // Every read ends here, even one that returned only a part of a message.
        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
        {
            detector.OnReceived();
            Volatile.Write(ref _lastReceived, time.GetTimestamp());
            input.AdvanceTo(consumed, examined);
        }

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            input.ReadAsync(cancellationToken);

        public override bool TryRead(out ReadResult result) => input.TryRead(out result);

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);
    }

    private sealed class Writer(PipeWriter output, StallDetector detector, TimeProvider time, Action onSilent, Action onStalled)
        : PipeWriter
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
            var silentMs = detector.SilentMs;
            if (!_hasStalled && detector.OnSent(_unflushedBytes, (long)time.GetElapsedTime(_started).TotalMilliseconds))
            {
                _hasStalled = true;
                onStalled();
            }
            else if (detector.SilentMs > silentMs)
            {
                onSilent();
            }

            _unflushedBytes = 0;
            return output.FlushAsync(cancellationToken);
        }

        public override void CancelPendingFlush() => output.CancelPendingFlush();

        public override void Complete(Exception? exception = null) => output.Complete(exception);
    }
}
