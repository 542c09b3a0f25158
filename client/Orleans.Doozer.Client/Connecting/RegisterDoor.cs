using System.Net;
using System.Net.Sockets;
using System.Text.Json.Serialization;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>What a node's membership register tells.</summary>
/// <param name="ClusterId">The cluster that the node belongs to.</param>
/// <param name="ClusterName">What that is called.</param>
/// <param name="Gateways">Where it takes Orleans clients.</param>
/// <param name="Registers">Where else it can be asked.</param>
internal sealed record ClusterTable(string ClusterId, string ClusterName, IList<Uri> Gateways, IReadOnlyList<NodeAddress> Registers)
{
    /// <summary>Whether a gateway is one of this cluster.</summary>
    public bool Has(EndPoint? gateway) => gateway is IPEndPoint there
        && Gateways.Any(uri => uri.ToGatewayAddress() is { Endpoint: { } own } && own.Port == there.Port && own.Address.MapToIPv6().Equals(there.Address.MapToIPv6()));
}

/// <summary>Asks membership registers. Orleans.Doozer.Clustering defines the messages; here are the parts that a client needs.</summary>
internal static class RegisterDoor
{
    private const int Active = (int)SiloStatus.Active;

    // Whoever asks waits less for it, and may come back for the answer.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>Asks one node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="identity">Proves that this program may use the cluster; null where nobody asks for that.</param>
    /// <param name="greeted">Called when it has said which cluster it belongs to. Where the others are it can tell only with a majority of them.</param>
    /// <exception cref="IOException">It did not tell.</exception>
    public static async Task<ClusterTable> AskAsync(NodeAddress node, ClusterIdentity? identity, Action greeted)
    {
        using var deadline = new CancellationTokenSource(Patience);
        try
        {
            _ = RegisterAddress.TryParse(node.Register, out var host, out var port);
            using var client = new TcpClient();
            await client.Client.ConnectToNodeAsync(host, port, deadline.Token).ConfigureAwait(false);
            using var stream = identity is null
                ? client.GetStream() : await Handshake.AsClientAsync(client.GetStream(), identity, host, deadline.Token).ConfigureAwait(false);
            return await AskAsync(stream, greeted, deadline.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new IOException($"no answer within {Patience.TotalSeconds:0} s");
        }
        catch (Exception exception) when (exception is SocketException or InvalidDataException)
        {
            throw new IOException(exception.Message, exception);
        }
    }

    private static async Task<ClusterTable> AskAsync(Stream stream, Action greeted, CancellationToken cancellationToken)
    {
        var hello = await ExchangeAsync(stream, "hello", cancellationToken).ConfigureAwait(false)
            ?? throw new IOException("it closed the connection without an answer; perhaps it runs another version of Doozer");
        if (hello.Reason == Handshake.Wanted)
        {
            throw new StrangerException(hello.Reason);
        }

        if (string.IsNullOrEmpty(hello.ClusterName) || string.IsNullOrEmpty(hello.ClusterId))
        {
            throw new NodeNotReadyException("that node has not joined a cluster yet");
        }

        greeted();
        var answer = await ExchangeAsync(stream, "read", cancellationToken).ConfigureAwait(false) ?? throw new NodeNotReadyException(NodeNotReadyException.Alone);
        var state = answer.State ?? throw new IOException(answer.Reason ?? "it did not tell the cluster's members");
        return new(
            hello.ClusterId,
            hello.ClusterName,
            [.. state.Rows.Where(row => row is { Status: Active, ProxyPort: not 0 }).Select(Gateway)],
            [.. state.Acceptors.Select(peer => new NodeAddress(peer.Address, peer.Address))]);
    }

    private static async Task<RegisterAnswer?> ExchangeAsync(Stream stream, string question, CancellationToken cancellationToken)
    {
        await FrameStream.WriteAsync(stream, new RegisterFrame("", "", new(question)), RegisterQuestions.Default.RegisterFrame, cancellationToken)
            .ConfigureAwait(false);
        return await FrameStream.ReadAsync(stream, RegisterQuestions.Default.RegisterAnswer, Patience, cancellationToken).ConfigureAwait(false);
    }

    private static Uri Gateway(SiloRow row)
    {
        var silo = SiloAddress.FromParsableString(row.Silo);
        return SiloAddress.New(silo.Endpoint.Address, row.ProxyPort, silo.Generation).ToGatewayUri();
    }
}

/// <summary>A node answers, so the address is right, and cannot tell yet where its cluster is.</summary>
internal sealed class NodeNotReadyException(string reason) : IOException(reason)
{
    /// <summary>Why one cannot that belongs to a cluster.</summary>
    public const string Alone = "it runs, but no majority of its cluster's nodes does";
}

internal sealed record RegisterFrame(string ClusterId, string To, RegisterQuestion Request);

internal sealed record RegisterQuestion([property: JsonPropertyName("$type")] string Kind);

internal sealed record RegisterAnswer(string? ClusterId, string? ClusterName, string? Reason, RegisterMembers? State);

internal sealed record RegisterMembers(IReadOnlyList<SiloRow> Rows, IReadOnlyList<AcceptorRow> Acceptors);

internal sealed record SiloRow(string Silo, int Status, int ProxyPort);

internal sealed record AcceptorRow(string Address);

[JsonSerializable(typeof(RegisterFrame))]
[JsonSerializable(typeof(RegisterAnswer))]
internal sealed partial class RegisterQuestions : JsonSerializerContext;
