using System.Buffers.Binary;
using System.Net;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Fuzzing;

/// <summary>
/// Fuzzes the membership register's port. After any input, peers must be able to parse the replies and continue voting with this
/// node.
/// </summary>
internal sealed class RegisterTarget : ITarget
{
    private const string Cluster = "C";
    private const int ConnectionsOfANode = 8;
    private const int LongestRefusal = 16 * 1024;
    private static readonly NodeId Self = NodeId.Parse("A");
    private static readonly NodeId Honest = NodeId.Parse("HONEST");
    private static readonly TimeSpan CallTimeout = TimeSpan.FromMilliseconds(10);
    private readonly ErrorRecorder _alarm = new();
    private readonly Node?[] _nodes = new Node?[3];
    private int _connections;

    /// <summary>The kinds of caller: a member, a node of another cluster, and a caller before the node has joined.</summary>
    private enum Caller
    {
        Member,
        Stranger,
        TooEarly,
    }

    public FakeTimeProvider Time { get; } = new();

    public IReadOnlyList<string> Callers { get; } = Enum.GetNames<Caller>();

    public IEnumerable<Input> Seeds => Enum.GetValues<Caller>().SelectMany(_ => Traffic().Chunk(3), (caller, frames) => new Input((int)caller, frames));

    public async Task<string?> ServeAsync(Input input)
    {
        var caller = (Caller)input.Caller;
        var node = await FindAsync(caller);
        var before = node.Storage.Load();
        var stream = new BufferedConnection(input.Damage([.. input.Frames.SelectMany(Encode)]));
        try
        {
            await node.Listener.ServeAsync(stream, _ => { });
        }
        catch (Exception exception) when (exception is InvalidDataException or RegisterUnavailableException)
        {
            // The listener closes the connection in this case.
        }

        stream.Answers.Position = 0;
        while (await FrameStream.ReadAsync(stream.Answers, RegisterJson.Default.RegisterReply, TimeSpan.FromMinutes(1), default) is { } reply)
        {
            if (PeerRules.Validate(reply) is { } flaw || (reply is RejectedReply { Reason: var reason } && reason.Length > LongestRefusal))
            {
                return $"the node sent a reply that its peers reject: {reply}";
            }
        }

        var votes = node.Storage.Load();
        return _alarm.Take() ?? (votes is null || ReferenceEquals(votes, before) ? null
            : caller == Caller.Member ? CheckVotes(votes) : "a non-member changed the node's votes");
    }

    /// <summary>Checks that a node can restart from its votes and take part in the next change.</summary>
    private static string? CheckVotes(RegisterVotes votes)
    {
        var bytes = RegisterVotesCodec.Encode(votes);
        if (!RegisterVotesCodec.Encode(RegisterVotesCodec.Decode(bytes)).AsSpan().SequenceEqual(bytes))
        {
            return "the node's votes differ after a restart";
        }

        var next = votes.Promised.NextFor(Honest);
        var table = votes.Accepted!;
        _ = MembershipRows.ToTable(table, new Dictionary<string, long>(), null);
        return PeerRules.Validate(new PrepareRequest(next), votes.Promised) ?? PeerRules.Validate(new AcceptRequest(next, table.After(table, 7)), next)
            ?? (RegisterAcceptor.Decide(votes, votes.ClusterId, new PrepareRequest(next)).Reply is PromiseReply ? null : "the node no longer votes");
    }

    private static IEnumerable<string> Traffic()
    {
        var self = new RegisterPeer(Self, "10.0.0.1:1");
        var other = new RegisterPeer(NodeId.Parse("B"), "10.0.0.2:1");
        var row = new MembershipRow("10.0.0.1:11111@5", "1", 3, "A", "host", "role", 30000, 0, 0, 7, 8, [new("10.0.0.2:11111@6", 3)]);
        var state = RegisterState.Genesis(self) with { Number = 5, TableVersion = 3, TableEtag = "3", Recent = [1, -2] };
        var plain = row with { Silo = "10.0.0.2:11111@6", RoleName = null, Suspects = null };
        state = state with { Rows = state.Rows.Add(row.Silo, row).Add(plain.Silo, plain) };
        var (first, second) = (new Ballot(2, other.Node), new Ballot(3, other.Node));
        RegisterRequest[] requests =
        [
            new HelloRequest(), new PrepareRequest(first), new AcceptRequest(first, state), new HelloRequest(other.Node, other.Address), new QueryRequest(5),
            new AcceptRequest(second, state.WithAcceptors([self, other]) with { Number = 6 }),
            new HeartbeatRequest([new(row.Silo, 3)]), new HeartbeatRequest([]), new ReadRequest(),
        ];
        return new[] { (Cluster, Self), (Cluster, default), ("", default) }.SelectMany(
            _ => requests, (to, request) => JsonSerializer.Serialize(new RequestFrame(to.Item1, to.Item2, request), RegisterJson.Default.RequestFrame));
    }

    private static byte[] Encode(string frame)
    {
        byte[] bytes = [0, 0, 0, 0, 0xD2, 2, .. Encoding.UTF8.GetBytes(frame)];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, bytes.Length - sizeof(int));
        return bytes;
    }

    /// <summary>
    /// Returns the node for a caller. Members change their node until it rejects the seed traffic, so it is replaced
    /// periodically. Other callers keep their nodes.
    /// </summary>
    private async Task<Node> FindAsync(Caller caller)
    {
        if (_nodes[(int)caller] is { } old && (caller != Caller.Member || ++_connections % ConnectionsOfANode > 0))
        {
            return old;
        }

        await (_nodes[(int)caller]?.DisposeAsync() ?? default);
        return _nodes[(int)caller] = new(caller == Caller.TooEarly ? null : caller == Caller.Member ? Cluster : "another", _alarm.Factory, Time);
    }

    /// <summary>A node that makes no outgoing calls, because its input may name any address.</summary>
    private sealed class Node : IAsyncDisposable
    {
        private readonly RegisterNode _node;

        public Node(string? clusterId, ILoggerFactory loggers, TimeProvider time)
        {
            var options = new RegisterNodeOptions
            {
                Self = Self,
                ClusterId = clusterId,
                ListenEndpoint = new(IPAddress.Loopback, 0),
                Storage = Storage,
                CallTimeout = CallTimeout,
                OperationTimeout = CallTimeout,
            };
            if (clusterId is null)
            {
                options.Attach.Add("127.0.0.1:1");
            }

            _node = new(options, loggers.CreateLogger<RegisterNode>(), time);
            ClientOf(_node).Dispose();
            _ = _node.StartAsync();
        }

        public MemoryRegisterStorage Storage { get; } = new();

        public RegisterListener Listener => ListenerOf(_node)!;

        public ValueTask DisposeAsync() => _node.DisposeAsync();

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_client")]
        private static extern ref RegisterClient ClientOf(RegisterNode node);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_listener")]
        private static extern ref RegisterListener? ListenerOf(RegisterNode node);
    }

    /// <summary>A connection whose input has already arrived in full.</summary>
    private sealed class BufferedConnection(byte[] bytes) : MemoryStream(bytes)
    {
        public MemoryStream Answers { get; } = new();

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            Answers.WriteAsync(buffer, cancellationToken);
    }
}
