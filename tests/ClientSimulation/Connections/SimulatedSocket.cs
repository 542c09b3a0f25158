using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>A TCP connection in virtual time. Each direction delivers its bytes in order, until a reset.</summary>
internal sealed class SimulatedSocket
{
    private readonly World _world;
    private readonly Func<bool> _breaks;
    private readonly Direction _requests;
    private readonly Direction _responses;

    /// <param name="world">The run.</param>
    /// <param name="client">The client's process.</param>
    /// <param name="node">The node's process.</param>
    /// <param name="breaks">Decides for each message whether a reset replaces it.</param>
    /// <param name="alterRequests">Receives each write of the client, which consists of whole frames.</param>
    public SimulatedSocket(World world, Machine client, Machine node, Func<bool> breaks, Func<byte[], byte[]> alterRequests)
    {
        _world = world;
        _breaks = breaks;
        _requests = new(node);
        _responses = new(client);
        ClientEnd = new End(_responses.Received.Reader.AsStream(), bytes => Send(_requests, alterRequests(bytes)), Reset);
        var output = PipeWriter.Create(new End(Stream.Null, bytes => Send(_responses, bytes), Reset));
        var transport = new Duplex(_requests.Received.Reader, output);
        NodeEnd = new DefaultConnectionContext("simulated", transport, transport);
    }

    public Stream ClientEnd { get; }

    public ConnectionContext NodeEnd { get; }

    public bool IsClosed { get; private set; }

    /// <summary>Breaks the connection. The messages that are on their way still arrive.</summary>
    public void Reset()
    {
        if (!IsClosed)
        {
            IsClosed = true;
            Deliver(_requests, bytes: null);
            Deliver(_responses, bytes: null);
        }
    }

    private void Send(Direction direction, byte[] bytes)
    {
        if (!IsClosed && _breaks())
        {
            _world.Count("broken connections");
            Reset();
        }

        if (!IsClosed)
        {
            Deliver(direction, bytes);
        }
    }

    // A paused process runs its actions in random order, so each takes the oldest message.
    private void Deliver(Direction direction, byte[]? bytes)
    {
        direction.InFlight.Enqueue(bytes);
        direction.Receiver.Post(_world.Latency(0.0002, 0.004), () =>
        {
            var writer = direction.Received.Writer;
            if (direction.InFlight.Dequeue() is { } message)
            {
                writer.Write(message);
                _ = writer.FlushAsync().AsTask();
            }
            else
            {
                writer.Complete();
            }
        });
    }

    private sealed record Direction(Machine Receiver)
    {
        /// <summary>Gets the messages that have not arrived. Null closes the connection.</summary>
        public Queue<byte[]?> InFlight { get; } = [];

        public Pipe Received { get; } = new(new(pauseWriterThreshold: 0, useSynchronizationContext: false));
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;

    private sealed class End(Stream input, Action<byte[]> send, Action close) : MemoryStream
    {
        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            input.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            send(buffer.ToArray());
            return default;
        }

        protected override void Dispose(bool disposing)
        {
            close();
            base.Dispose(disposing);
        }
    }
}
