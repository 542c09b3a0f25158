using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests how the TCP transport handles the nodes that it connects to.</summary>
public sealed class TcpTransportTests
{
    private static readonly TimeSpan RequestTimeout = new DoozerClientOptions().RequestTimeout;
    private readonly VirtualTime _time = new() { PausesInRealTime = true };

    [Fact]
    public async Task Call_AllNodesAreOfAnOlderVersion_FailsFastWithTheRemedy()
    {
        await using var old = new ScriptedNode(_ => new() { ErrCode = (int)DoozerErrorCode.UnknownVerb });
        await using var client = Connect(old);

        var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.RevisionAsync().WaitAsync(TestTimes.Hang));

        Assert.Matches("version .*through Orleans only", refusal.Message);
    }

    [Fact]
    public async Task Calls_OneNodeIsOfAnOlderVersion_AvoidThatNode()
    {
        await using var old = new ScriptedNode(_ => new() { ErrCode = (int)DoozerErrorCode.UnknownVerb });
        await using var node = new ScriptedNode(Answer("c1"));
        await using var client = Connect(old, node);

        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(new Revision(7), await client.RevisionAsync().WaitAsync(TestTimes.Hang));
        }

        Assert.All(old.Requests, request => Assert.Equal(DoozerVerb.Route, request.Verb));
    }

    [Fact]
    public async Task Call_AddressesLeadToTwoClusters_IsRefusedAndNamesBoth()
    {
        await using var one = new ScriptedNode(Answer("c1"));
        await using var other = new ScriptedNode(Answer("c2"));
        await using var client = Connect(one, other);

        var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.RevisionAsync().WaitAsync(TestTimes.Hang));

        Assert.Contains($"{one.Address} to c1", refusal.Message, StringComparison.Ordinal);
        Assert.Contains($"{other.Address} to c2", refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>
    /// Old nodes that return after a recovery serve the superseded cluster until they contact the new one. Writes that they
    /// accept in the meantime are lost.
    /// </summary>
    [Fact]
    public async Task Write_OnlyTheSupersededClusterIsReachable_IsNotSent()
    {
        await using var old = new ScriptedNode(Answer("c1"));
        var recovered = new ScriptedNode(Answer("c1~7"));
        await using var client = Connect(recovered, old);
        await client.RevisionAsync().WaitAsync(TestTimes.Hang);

        await recovered.DisposeAsync();
        var write = client.SetAsync("/f", "", Revision.Clobber);

        // The client has evaluated the first of these handshakes when it sends the second.
        var handshakes = old.Requests.Count;
        await old.Received.UntilAsync(() => old.Requests.Count >= handshakes + 2);
        _time.Advance(RequestTimeout);

        await Assert.ThrowsAnyAsync<DoozerException>(() => write.WaitAsync(TestTimes.Hang));
        Assert.DoesNotContain(old.Requests, request => request.Verb == DoozerVerb.Transaction);
    }

    [Fact]
    public async Task Write_ConnectionClosesBeforeTheReply_IsRetriedWithTheSameId()
    {
        var answer = Answer("c1");
        var cuts = 0;
        await using var node = new ScriptedNode(request => request.Verb == DoozerVerb.Transaction && Interlocked.Increment(ref cuts) == 1 ? null : answer(request));
        await using var client = Connect(node);

        Assert.Equal(new Revision(8), await client.NopAsync().WaitAsync(TestTimes.Hang));

        var ids = node.Requests.Where(request => request.Verb == DoozerVerb.Transaction).Select(request => TransactionCall.Parser.ParseFrom(request.Value).Id).ToList();
        Assert.Equal(2, ids.Count);
        Assert.Equal(ids[0], ids[1]);
    }

    [Fact]
    public async Task Write_NodeIsDown_IsReportedAsNotApplied()
    {
        var node = new ScriptedNode(Answer("c1"));
        await using var client = Connect(node);
        await client.RevisionAsync().WaitAsync(TestTimes.Hang);
        await node.DisposeAsync();
        var read = client.RevisionAsync();

        // A backoff shows that the client has noticed the closed connection.
        await _time.WaitForPauseAsync();
        _time.Advance(RequestTimeout);
        await Assert.ThrowsAsync<DoozerUnavailableException>(() => read.WaitAsync(TestTimes.Hang));

        var write = client.SetAsync("/f", "", Revision.Clobber);
        _time.Advance(RequestTimeout);

        await Assert.ThrowsAsync<DoozerUnavailableException>(() => write.WaitAsync(TestTimes.Hang));
    }

    /// <summary>The close races with the read of the omitted value. Neither order may report the write as unsent.</summary>
    [Fact]
    public async Task Write_ConnectionClosesBeforeALargeValueIsRead_IsNotReportedAsUnsent()
    {
        var committed = new TransactionAnswer { Succeeded = true, Revision = 8, Found = { new TransactionFound { Rev = 7 } } };
        await using var node = new ScriptedNode(_ => new() { Value = committed.ToByteString() }, closesAfterAnswer: true);
        var address = new ServerAddress("127.0.0.1", IPEndPoint.Parse(node.Address).Port);
        var request = new WriteRequest(default, new DoozerTransaction([], [], []), ["/large"]);

        for (var i = 0; i < 100; i++)
        {
            var wire = await WireConnection.OpenAsync(address, CancellationToken.None);
            using var channel = new TcpChannel(wire, new() { FrameBytes = 1000 }, _ => throw new NotSupportedException());

            var write = channel.Write(request, CancellationToken.None);
            var failure = await Record.ExceptionAsync(() => write.WaitAsync(TestTimes.Hang));

            Assert.True(
                failure is (IOException or ConnectionLostException) and not NotSentException,
                $"the write failed with {failure}");
        }
    }

    private DoozerClient Connect(params ScriptedNode[] nodes) => DoozerClient.Connect(
        $"doozer:?{string.Join('&', nodes.Select(node => $"ca={node.Address}"))}",
        new() { SinglePort = true, Identity = new IdentitySettings() },
        time: _time);

    private static Func<Request, Response?> Answer(string cluster) => request => new()
    {
        Value = request.Verb switch
        {
            DoozerVerb.Route => new RouteAnswer { Store = "default", ClusterId = cluster, ClusterName = "local", Node = cluster, Revision = 7, Position = 7, FrameBytes = 1000 }.ToByteString(),
            DoozerVerb.Read => new ReadAnswer { Revision = 7, Position = 7 }.ToByteString(),
            _ => new TransactionAnswer { Succeeded = true, Revision = 8, Position = 8 }.ToByteString(),
        },
    };

    /// <summary>A node with scripted responses. A null response closes the connection. Keepalives are answered.</summary>
    private sealed class ScriptedNode : IAsyncDisposable
    {
        // A client keeps reconnecting to a stopped node, so no other test may receive its port.
        private readonly TcpListener _listener = new(IPAddress.Loopback, TestPorts.Take());
        private readonly ConcurrentBag<TcpClient> _clients = [];
        private readonly Func<Request, Response?> _answer;
        private readonly bool _closesAfterAnswer;

        public ScriptedNode(Func<Request, Response?> answer, bool closesAfterAnswer = false)
        {
            (_answer, _closesAfterAnswer) = (answer, closesAfterAnswer);
            _listener.Start();
            _ = AcceptAsync();
        }

        public string Address => _listener.LocalEndpoint.ToString()!;

        public ConcurrentQueue<Request> Requests { get; } = new();

        public ChangeMonitor Received { get; } = new();

        public ValueTask DisposeAsync()
        {
            _listener.Dispose();
            foreach (var client in _clients)
            {
                client.Dispose();
            }

            return default;
        }

        private Response? Respond(Request request)
        {
            if (request.Verb == DoozerVerb.Self)
            {
                return new();
            }

            Requests.Enqueue(request);
            Received.Notify();
            return _answer(request);
        }

        private async Task AcceptAsync()
        {
            while (true)
            {
                var client = await _listener.AcceptTcpClientAsync();
                _clients.Add(client);
                _ = ServeAsync(client);
            }
        }

        private async Task ServeAsync(TcpClient client)
        {
            using var closing = client;
            var stream = client.GetStream();
            var length = new byte[sizeof(int)];
            while (await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false) == length.Length)
            {
                var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
                await stream.ReadExactlyAsync(frame);
                var request = Request.Parser.ParseFrom(frame);
                if (Respond(request) is not { } answer)
                {
                    return;
                }

                answer.Tag = request.Tag;
                BinaryPrimitives.WriteInt32BigEndian(length, answer.CalculateSize());
                await stream.WriteAsync((byte[])[.. length, .. answer.ToByteArray()]);
                if (_closesAfterAnswer)
                {
                    return;
                }
            }
        }
    }
}
