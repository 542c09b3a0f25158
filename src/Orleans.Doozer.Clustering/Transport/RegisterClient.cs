using System.Collections.Concurrent;
using System.Net.Sockets;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Calls register listeners, over one connection for each. A call that fails or times out leaves its outcome unknown;
/// every request may be sent again.
/// </summary>
/// <param name="connectTimeout">How long opening a connection may take.</param>
/// <param name="callTimeout">How long a whole call may take, waiting for calls before it included.</param>
/// <param name="time">The clock.</param>
/// <param name="identity">Proves that this node belongs to the cluster; null where nobody asks for that.</param>
public sealed class RegisterClient(TimeSpan connectTimeout, TimeSpan callTimeout, TimeProvider time, ClusterIdentity? identity = null) : IDisposable
{
    private readonly ConcurrentDictionary<string, Connection> _connections = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _clusters = new(StringComparer.Ordinal);
    private volatile bool _disposed;

    /// <summary>Occurs, with the address, when a node of another cluster than the caller's introduces itself.</summary>
    internal event Action<string, WelcomeReply>? ForeignAnswer;

    /// <summary>By address, why the last call did not get in there: only one side has a secret, or both have different ones.</summary>
    internal ConcurrentDictionary<string, string> Refusals { get; } = new(StringComparer.Ordinal);

    /// <summary>By address, the id of another cluster whose node answered there last.</summary>
    internal ConcurrentDictionary<string, string> ForeignClusters { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether the last call to an address was answered by a node of a cluster, and its connection is still open.</summary>
    internal bool HasMemberAt(string address, string clusterId) => _clusters.GetValueOrDefault(address) == clusterId && _connections.GetValueOrDefault(address)?.IsOpen == true;

    /// <summary>Calls the listener at <paramref name="address"/>, whoever that is, or only if it is <paramref name="to"/>.</summary>
    /// <exception cref="IOException">There was no answer, or one that is none; the message says which.</exception>
    public async Task<RegisterReply> CallAsync(
        string address, string clusterId, RegisterRequest request, CancellationToken cancellationToken, NodeId to = default)
    {
        var connection = _connections.GetOrAdd(address, key => new Connection(key, connectTimeout, identity));
        using var timeout = new CancellationTokenSource(callTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
        RegisterReply reply;
        try
        {
            // Nobody would close a connection that is opened now.
            ObjectDisposedException.ThrowIf(_disposed, this);
            reply = await connection.CallAsync(new RequestFrame(clusterId, to, request), linked.Token);
            _clusters[address] = reply is RejectedReply ? "" : (reply as WelcomeReply)?.ClusterId ?? clusterId;
            NoteRefusal(address, reply is RejectedReply { Reason: Handshake.Wanted } ? Handshake.Wanted : null);
        }
        catch (InvalidDataException exception)
        {
            throw new IOException($"{address}: the endpoint is not a membership register of this version: {exception.Message}", exception);
        }
        catch (Exception exception) when (exception is IOException or SocketException or ObjectDisposedException)
        {
            NoteRefusal(address, (exception as StrangerException)?.Message);
            ForeignClusters.TryRemove(address, out _);
            throw new IOException($"{address}: {exception.Message}", exception);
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

    private void NoteRefusal(string address, string? reason)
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

    private sealed class Connection(string address, TimeSpan connectTimeout, ClusterIdentity? identity) : IDisposable
    {
        private readonly SemaphoreSlim _turn = new(1);
        private Stream? _stream;
        private Socket? _socket;
        private volatile bool _closed;

        /// <summary>Between two calls there is something to read only when the other side has closed it.</summary>
        public bool IsOpen
        {
            get
            {
                try
                {
                    return _stream is not null && (_turn.CurrentCount == 0 || _socket?.Poll(0, SelectMode.SelectRead) == false);
                }
                catch (Exception exception) when (exception is ObjectDisposedException or SocketException)
                {
                    return false;
                }
            }
        }

        public async Task<RegisterReply> CallAsync(RequestFrame request, CancellationToken cancellationToken)
        {
            await _turn.WaitAsync(cancellationToken);
            try
            {
                var reused = _stream is not null;
                try
                {
                    return await ExchangeAsync(request, cancellationToken);
                }
                catch (Exception exception) when (reused && exception is (IOException or SocketException))
                {
                    // The listener went away since the last call, perhaps to come back: one fresh connection tells.
                    Drop();
                    return await ExchangeAsync(request, cancellationToken);
                }
            }
            catch
            {
                // After a failure an answer may still be under way on this connection; it must not meet the next request.
                Drop();
                throw;
            }
            finally
            {
                _turn.Release();
            }
        }

        // The semaphore has no handle to free, and calls under way still release it.
        public void Dispose()
        {
            _closed = true;
            Drop();
        }

        private async Task<RegisterReply> ExchangeAsync(RequestFrame request, CancellationToken cancellationToken)
        {
            ObjectDisposedException.ThrowIf(_closed, this);
            var stream = _stream ??= await ConnectAsync(cancellationToken);
            await FrameStream.WriteAsync(stream, request, RegisterJson.Default.RequestFrame, cancellationToken);
            return await FrameStream.ReadAsync(stream, RegisterJson.Default.RegisterReply, connectTimeout * 4, cancellationToken)
                ?? throw new IOException("it closed the connection without an answer; perhaps it runs another version of Doozer");
        }

        private async Task<Stream> ConnectAsync(CancellationToken cancellationToken)
        {
            if (!RegisterAddress.TryParse(address, out var host, out var port))
            {
                throw new IOException("invalid address");
            }

            var client = new TcpClient();
            try
            {
                using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                deadline.CancelAfter(connectTimeout);
                await client.Client.ConnectToNodeAsync(host, port, deadline.Token);
                FrameStream.Tune(_socket = client.Client);
                return identity is null ? client.GetStream() : await Handshake.AsClientAsync(client.GetStream(), identity, host, deadline.Token);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                client.Dispose();
                throw new IOException($"no connection within {connectTimeout.TotalMilliseconds:0} ms");
            }
            catch
            {
                client.Dispose();
                throw;
            }
        }

        private void Drop() => Interlocked.Exchange(ref _stream, null)?.Dispose();
    }
}
