using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>Adds TLS to an Orleans client's connections. Orleans' own TLS package would pull in the whole silo.</summary>
internal static class EncryptedConnection
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(10);

    public static void Encrypt(this IConnectionBuilder builder, ClusterIdentity identity) =>
        builder.Use(next => context => RunAsync(context, identity, next));

    private static async Task RunAsync(ConnectionContext context, ClusterIdentity identity, ConnectionDelegate next)
    {
        var plain = context.Transport;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.ConnectionClosed);
        timeout.CancelAfter(HandshakeTimeout);
        var transport = new DuplexStream(plain);
        var stream = await Handshake.AsClientAsync(transport, identity, "doozer", timeout.Token).ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            var encrypted = new DuplexPipe(
                PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true)),
                PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true)));
            try
            {
                // The identity disposes the transport when it no longer trusts the node.
                using var revocation = transport.Closed.Register(
                    () => context.Abort(new("the node's secret or certificate is no longer trusted")));
                context.Transport = encrypted;
                await next(context).ConfigureAwait(false);
            }
            finally
            {
                await encrypted.Input.CompleteAsync().ConfigureAwait(false);
                await encrypted.Output.CompleteAsync().ConfigureAwait(false);
                context.Transport = plain;
            }
        }
    }

    /// <summary>Adapts a duplex pipe to the single stream that TLS requires.</summary>
    private sealed class DuplexStream(IDuplexPipe pipe) : Stream
    {
        private readonly Stream _input = pipe.Input.AsStream(leaveOpen: true);
        private readonly Stream _output = pipe.Output.AsStream(leaveOpen: true);
#pragma warning disable CA2213 // The token is read after the disposal, and the source holds only memory.
        private readonly CancellationTokenSource _closed = new();
#pragma warning restore CA2213

        public CancellationToken Closed => _closed.Token;

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override int Read(byte[] buffer, int offset, int count) => _input.Read(buffer, offset, count);

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _input.ReadAsync(buffer, cancellationToken);

        public override void Write(byte[] buffer, int offset, int count) => _output.Write(buffer, offset, count);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            _output.WriteAsync(buffer, cancellationToken);

        public override void Flush() => _output.Flush();

        public override Task FlushAsync(CancellationToken cancellationToken) => _output.FlushAsync(cancellationToken);

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            _closed.Cancel();
            base.Dispose(disposing);
        }
    }
}
