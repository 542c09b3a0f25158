using System.Collections.Concurrent;
using System.ComponentModel;
using System.Net.Sockets;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Calls register listeners, over one connection for each. A call that fails or times out leaves its outcome unknown;
/// every request may be sent again.
/// </summary>
/// <param name="connectTimeout">The timeout for opening a connection.</param>
/// <param name="callTimeout">The timeout of a whole call, including the wait for earlier calls.</param>
/// <param name="time">The clock.</param>
/// <param name="identity">The credentials of this node, or null without authentication.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RegisterClient(
    TimeSpan connectTimeout, TimeSpan callTimeout, TimeProvider time, ClusterIdentity? identity = null) : IDisposable
{
    private readonly ConcurrentDictionary<string, RegisterConnection> _connections = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _clusters = new(StringComparer.Ordinal);
    private volatile bool _disposed;

    /// <summary>Occurs, with the address, when a node of another cluster than the caller's introduces itself.</summary>
    internal event Action<string, WelcomeReply>? ForeignAnswer;

    /// <summary>
    /// Gets, by address, why the last call failed to authenticate: the secrets differ, or only one side has one.
    /// </summary>
    internal ConcurrentDictionary<string, string> Refusals { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the advice for a failed authentication, or null if the usual one about DOOZER_SECRET applies.</summary>
    internal string? Remedy { get; init; }

    /// <summary>Gets, by address, the id of the foreign cluster whose node answered there last.</summary>
    internal ConcurrentDictionary<string, string> ForeignClusters { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// Returns whether a member of the cluster answered the last call to an address, and the connection is still open.
    /// </summary>
    internal bool HasMemberAt(string address, string clusterId) =>
        _clusters.GetValueOrDefault(address) == clusterId && _connections.GetValueOrDefault(address)?.IsOpen == true;

    /// <summary>
    /// Calls the listener at <paramref name="address"/>. If <paramref name="to"/> is set, any other node rejects the call.
    /// </summary>
    /// <exception cref="IOException">There was no reply, or an invalid one.</exception>
    public async Task<RegisterReply> CallAsync(
        string address, string clusterId, RegisterRequest request, CancellationToken cancellationToken, NodeId to = default)
    {
        var connection = _connections.GetOrAdd(address, key => new(key, connectTimeout, callTimeout, time, identity));
        using var timeout = new CancellationTokenSource(callTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        RegisterReply reply;
        try
        {
            // A connection opened after disposal would never be closed.
            ObjectDisposedException.ThrowIf(_disposed, this);
            reply = await connection.CallAsync(new RequestFrame(clusterId, to, request), linked.Token);
            _clusters[address] = reply is RejectedReply ? "" : (reply as WelcomeReply)?.ClusterId ?? clusterId;
            string? rejection = null;
            if (reply is RejectedReply { Reason: Handshake.Wanted })
            {
                rejection = Remedy is null ? Handshake.Wanted : $"it requires credentials; {Remedy}";
                reply = new RejectedReply(rejection);
            }

            RecordRejection(address, rejection);
        }
        catch (InvalidDataException exception)
        {
            throw new IOException(
                $"{address}: the endpoint is not a membership register of this version: {exception.Message}", exception);
        }
        catch (Exception exception) when (exception is IOException or SocketException or ObjectDisposedException)
        {
            var rejection = (exception as StrangerException)?.Message;
            if (rejection is not null && Remedy is not null)
            {
                rejection += $"; {Remedy}";
            }

            RecordRejection(address, rejection);
            ForeignClusters.TryRemove(address, out _);
            throw new IOException($"{address}: {rejection ?? exception.Message}", exception);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            _clusters.TryRemove(address, out _);
            throw new IOException($"{address}: no answer within {callTimeout.TotalSeconds:0.#} s");
        }

        if (reply is WelcomeReply own && own.ClusterId == clusterId)
        {
            ForeignClusters.TryRemove(address, out _);
        }
        else if (reply is WelcomeReply { ClusterId.Length: > 0 } foreign && clusterId.Length > 0)
        {
            ForeignClusters[address] = foreign.ClusterId;
            ForeignAnswer?.Invoke(address, foreign);
        }

        return reply;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _disposed = true;
        foreach (var connection in _connections.Values)
        {
            connection.Dispose();
        }
    }

    private void RecordRejection(string address, string? reason)
    {
        if (reason is null)
        {
            Refusals.TryRemove(address, out _);
        }
        else
        {
            Refusals[address] = reason;
        }
    }
}
