using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Orleans.Configuration;

namespace Orleans.Doozer.Runtime;

/// <summary>
/// Writes large Orleans messages to a connection in small blocks. Orleans requests one buffer for a whole message, which the
/// transport rents from <see cref="ArrayPool{T}.Shared"/>. That pool keeps arrays of each size for every thread and processor, so
/// values of 1 MB would pin tens of megabytes that no budget covers.
/// </summary>
internal sealed class SmallBlockPipe(IDuplexPipe transport) : PipeWriter, IDuplexPipe
{
    private const int MaxPooledBytes = 32 * 1024;
    private readonly PipeWriter _output = transport.Output;
    private byte[]? _large;

    public PipeReader Input => transport.Input;

    public PipeWriter Output => this;

    /// <summary>Wraps the connections of a silo. It must follow any TLS configuration, which replaces the transport.</summary>
    public static void Use(SiloConnectionOptions options)
    {
        options.ConfigureSiloInboundConnection(Use);
        options.ConfigureSiloOutboundConnection(Use);
        options.ConfigureGatewayInboundConnection(Use);
    }

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        _large = sizeHint > MaxPooledBytes ? GC.AllocateUninitializedArray<byte>(sizeHint) : null;
        return _large ?? _output.GetMemory(sizeHint);
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        if (_large is not { } large)
        {
            _output.Advance(bytes);
            return;
        }

        _large = null;
        _output.Write(large.AsSpan(0, bytes));
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        _output.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => _output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => _output.Complete(exception);

    private static void Use(IConnectionBuilder connections) => connections.Use(next => connection =>
    {
        connection.Transport = new SmallBlockPipe(connection.Transport);
        return next(connection);
    });
}
