using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>A client port on the loopback interface that answers heartbeats from a store's files.</summary>
internal sealed class HeartbeatNode : IDisposable
{
    public const string Cluster = "cluster";
    private readonly TcpListener _listener = new(IPAddress.Loopback, TestPorts.Take());
    private readonly ChangeMonitor _closed = new();
    private readonly MemoryLockStore _store;
    private int _connections;

    public HeartbeatNode(MemoryLockStore store)
    {
        _store = store;
        _listener.Start();
        Task.Run(AcceptAsync).Abandon();
    }

    public string Address => $"{_listener.LocalEndpoint}";

    /// <summary>Gets the path of the lease or the file of each heartbeat.</summary>
    public ConcurrentQueue<string> Received { get; } = new();

    /// <summary>Gets or sets the function that may replace the response for a path.</summary>
    public Func<string, Response?> Override { get; set; } = _ => null;

    public Task UntilDisconnectedAsync() => _closed.UntilAsync(() => Volatile.Read(ref _connections) == 0);

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync()
    {
        while (true)
        {
            ServeAsync(await _listener.AcceptSocketAsync()).Abandon();
        }
    }

    private async Task ServeAsync(Socket socket)
    {
        Interlocked.Increment(ref _connections);
        try
        {
            socket.NoDelay = true;
            await using var stream = new NetworkStream(socket, ownsSocket: true);
            var length = new byte[sizeof(int)];
            while (await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false) == length.Length)
            {
                var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await stream.ReadExactlyAsync(frame);
                var request = Request.Parser.ParseFrom(frame);
                var response = Respond(request);
                response.Tag = request.Tag;
                BinaryPrimitives.WriteInt32BigEndian(length, response.CalculateSize());
                await stream.WriteAsync((byte[])[.. length, .. response.ToByteArray()]);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _connections);
            _closed.Notify();
        }
    }

    private Response Respond(Request request) => request.Verb switch
    {
        DoozerVerb.Route => new() { Value = new RouteAnswer { ClusterId = Cluster, Store = _store.Store }.ToByteString() },
        DoozerVerb.Lease => Renew(new LeaseId(LeaseCall.Parser.ParseFrom(request.Value).Leases.Single()).Path),
        _ => Read(ReadCall.Parser.ParseFrom(request.Value).Path),
    };

    private Response Renew(string path) => Answer(path, new LeaseAnswer { RemainingMs = { _store.Files.Exists(path) ? 1 : -1 } });

    private Response Read(string path)
    {
        var files = _store.Files.All.Where(file => file.Path == path).Select(file => new FileState { Rev = file.Revision.Value });
        return Answer(path, new ReadAnswer { Files = { files } });
    }

    private Response Answer(string path, IMessage answer)
    {
        Received.Enqueue(path);
        return Override(path) ?? new() { Value = answer.ToByteString() };
    }
}
