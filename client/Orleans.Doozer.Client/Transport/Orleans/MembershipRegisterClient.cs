using System.Net;
using System.Net.Sockets;
using System.Text.Json.Serialization;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>A membership register's description of its cluster. The members are the addresses of all registers.</summary>
internal sealed record ClusterTable(
    string ClusterId, string ClusterName, IList<Uri> Gateways, IReadOnlyList<(string Node, string Address)> Members)
    : NodeInfo(ClusterId, ClusterName, "", null, Members), INodeLink
{
    /// <summary>Gets all rows of the membership table.</summary>
    public IReadOnlyList<SiloRow> Silos { get; init; } = [];

    /// <summary>Gets whether the cluster has active nodes, none of which opens a gateway.</summary>
    public bool HasClosedGateways => Gateways.Count == 0 && Silos.Any(row => row.Status == (int)SiloStatus.Active);

    NodeInfo INodeLink.Node => this;

    bool INodeLink.IsOpen => false;

    // A query has no connection that could break while the policy holds its answer.
    Task INodeLink.Closed => new TaskCompletionSource().Task;

    void IDisposable.Dispose()
    {
    }

    /// <summary>Determines whether a gateway belongs to this cluster.</summary>
    public bool ContainsGateway(EndPoint? gateway) => gateway is IPEndPoint wanted
        && Gateways.Any(uri => uri.ToGatewayAddress() is { Endpoint: { } listed }
            && listed.Port == wanted.Port
            && listed.Address.MapToIPv6().Equals(wanted.Address.MapToIPv6()));
}

/// <summary>
/// Queries membership registers. Orleans.Doozer.Clustering defines the messages; this file declares the subset that clients need.
/// </summary>
internal static class MembershipRegisterClient
{
    private const int Active = (int)SiloStatus.Active;

    // Callers use a shorter timeout, and may collect the response later.
    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Queries one node for its cluster.</summary>
    /// <param name="node">The node.</param>
    /// <param name="identity">The credentials, or null if the cluster needs none.</param>
    /// <param name="onHello">Called when the node has identified its cluster. Listing the members then needs a majority.</param>
    /// <exception cref="IOException">The node did not return the table.</exception>
    public static Task<ClusterTable> QueryAsync(NodeAddress node, ClusterIdentity? identity, Action onHello) =>
        ConnectAsync(node, identity, (stream, token) => QueryAsync(stream, onHello, token));

    /// <summary>Reads all rows of the membership table, with the heartbeats that this one node has received.</summary>
    /// <exception cref="IOException">The node did not return the table.</exception>
    public static Task<List<SiloRow>> ReadSilosAsync(NodeAddress node, ClusterIdentity? identity) =>
        ConnectAsync(node, identity, async (stream, token) =>
        {
            var table = await QueryAsync(stream, () => { }, token).ConfigureAwait(false);
            var answer = await ExchangeAsync(stream, new("heartbeat", Alive: []), token).ConfigureAwait(false);
            var alive = answer?.Alive ?? throw new IOException(answer?.Reason ?? "its response has no heartbeats");
            var ticks = alive.ToDictionary(heartbeat => heartbeat.Silo, heartbeat => heartbeat.Ticks);
            return table.Silos.Select(row => row with { IAmAliveTicks = ticks.GetValueOrDefault(row.Silo) }).ToList();
        });

    private static async Task<T> ConnectAsync<T>(
        NodeAddress node, ClusterIdentity? identity, Func<Stream, CancellationToken, Task<T>> query)
    {
        using var deadline = new CancellationTokenSource(QueryTimeout);
        try
        {
            _ = RegisterAddress.TryParse(node.Register, out var host, out var port);
            using var client = new TcpClient();
            await client.Client.ConnectToNodeAsync(host, port, deadline.Token).ConfigureAwait(false);
            using var stream = identity is null
                ? client.GetStream()
                : await Handshake.AsClientAsync(client.GetStream(), identity, host, deadline.Token).ConfigureAwait(false);
            return await query(stream, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new IOException($"no answer within {QueryTimeout.TotalSeconds:0} s");
        }
        catch (Exception exception) when (exception is SocketException or InvalidDataException)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    private static async Task<ClusterTable> QueryAsync(Stream stream, Action onHello, CancellationToken cancellationToken)
    {
        var question = new RegisterQuestion("hello", RegisterCallers.OrleansClient);
        var hello = await ExchangeAsync(stream, question, cancellationToken).ConfigureAwait(false)
            ?? throw new IOException("it closed the connection without responding; it may run another version of Doozer");
        if (hello.Reason == Handshake.Wanted)
        {
            throw new StrangerException(hello.Reason);
        }

        if (string.IsNullOrEmpty(hello.ClusterName) || string.IsNullOrEmpty(hello.ClusterId))
        {
            throw new NodeNotReadyException("that node has not joined a cluster yet");
        }

        onHello();
        var answer = await ExchangeAsync(stream, new("read"), cancellationToken).ConfigureAwait(false)
            ?? throw new NodeNotReadyException(NodeNotReadyException.NoMajority);
        var state = answer.State ?? throw new IOException(answer.Reason ?? "its response has no membership table");
        return new(
            hello.ClusterId,
            hello.ClusterName,
            [.. state.Rows.Where(row => row is { Status: Active, ProxyPort: not 0 }).Select(Gateway)],
            [.. state.Acceptors.Select(peer => ("", peer.Address))])
        {
            Silos = state.Rows,
        };
    }

    private static async Task<RegisterAnswer?> ExchangeAsync(
        Stream stream, RegisterQuestion question, CancellationToken cancellationToken)
    {
        var frame = new RegisterFrame("", "", question);
        await FrameStream.WriteAsync(stream, frame, RegisterQuestions.Default.RegisterFrame, cancellationToken)
            .ConfigureAwait(false);
        return await FrameStream.ReadAsync(stream, RegisterQuestions.Default.RegisterAnswer, QueryTimeout, cancellationToken)
            .ConfigureAwait(false);
    }

    private static Uri Gateway(SiloRow row)
    {
        var silo = SiloAddress.FromParsableString(row.Silo);
        return SiloAddress.New(silo.Endpoint.Address, row.ProxyPort, silo.Generation).ToGatewayUri();
    }
}

/// <summary>A node answers, so the address is correct, but it cannot list its cluster's members yet.</summary>
internal sealed class NodeNotReadyException(string reason) : IOException(reason)
{
    /// <summary>The reason for a node that belongs to a cluster but cannot reach a majority.</summary>
    public const string NoMajority = "the node is running, but its cluster has no quorum";
}

internal sealed record RegisterFrame(string ClusterId, string To, RegisterQuestion Request);

internal sealed record RegisterQuestion(
    [property: JsonPropertyName("$type")] string Kind,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Node = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<HeartbeatRow>? Alive = null);

internal sealed record RegisterAnswer(
    string? ClusterId, string? ClusterName, string? Reason, RegisterMembers? State, IReadOnlyList<HeartbeatRow>? Alive = null);

internal sealed record RegisterMembers(IReadOnlyList<SiloRow> Rows, IReadOnlyList<AcceptorRow> Acceptors);

internal sealed record SiloRow(
    string Silo, int Status, int ProxyPort, string? HostName = null, string? RoleName = null, long IAmAliveTicks = 0);

internal sealed record HeartbeatRow(string Silo, long Ticks);

internal sealed record AcceptorRow(string Address);

[JsonSerializable(typeof(RegisterFrame))]
[JsonSerializable(typeof(RegisterAnswer))]
internal sealed partial class RegisterQuestions : JsonSerializerContext;
