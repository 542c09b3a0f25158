using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>
/// Sends protocol requests that <see cref="IDoozer"/> cannot express, such as STATUS, SNAPSHOT and HISTORY, over an on-demand
/// transport. A node's error is returned as a response. As in <see cref="StoreCaller"/>, a lost request is repeated if that is
/// safe. Because a raw request may wait indefinitely, the timeout limits an outage and not the call.
/// </summary>
internal sealed class RawCaller(TcpTransport transport, TimeSpan outageTimeout, TimeProvider time) : IDisposable
{
    // A node without a majority reports that sooner.
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(15);

    // A node that kept a long poll open for this long was serving, so a later break begins a new outage.
    private static readonly TimeSpan ServedAfter = TimeSpan.FromSeconds(2);

    // Pipelined requests share one outage, so that they do not multiply the attempts to connect.
    private readonly SemaphoreSlim _reconnecting = new(1, 1);
    private volatile Outage? _outage;

    /// <summary>Connects, and returns the node's response to a recent STATUS.</summary>
    public Task<Response> GetStatusAsync(CancellationToken cancellationToken) =>
        CallAsync(new Request { Verb = DoozerVerb.Status }, node => node.GetStatusAsync(cancellationToken), cancellationToken);

    /// <summary>Sends a request until a node answers. A write moves on from nodes that are read-only.</summary>
    /// <exception cref="OutcomeUnknownException">A write may or may not have been applied.</exception>
    /// <exception cref="CommandException">No node could be used, and nothing was changed.</exception>
    public Task<Response> CallAsync(Request request, CancellationToken cancellationToken)
    {
        var isUnbounded = request.HasRev || request.Verb == DoozerVerb.Snapshot || IsUnsafeToRepeat(request);
        var timeout = isUnbounded ? Timeout.InfiniteTimeSpan : AnswerTimeout;
        return CallAsync(request, node => node.CallAsync(request, timeout, cancellationToken), cancellationToken);
    }

    /// <inheritdoc/>
    public void Dispose() => _reconnecting.Dispose();

    /// <summary>Only a transaction has an id with which the store detects a repetition.</summary>
    private static bool IsUnsafeToRepeat(Request request) =>
        request.Verb is DoozerVerb.Set or DoozerVerb.Delete or DoozerVerb.Nop;

    private async Task<Response> CallAsync(
        Request request, Func<CompatibleConnection, Task<Response>> send, CancellationToken cancellationToken)
    {
        var isWrite = request.Verb == DoozerVerb.Transaction || IsUnsafeToRepeat(request);
        var readOnly = new List<ServerAddress>();
        var mayHaveHappened = false;
        try
        {
            while (true)
            {
                var node = await ConnectAsync(readOnly, cancellationToken).ConfigureAwait(false);
                transport.RequireCurrentRevision(request);
                cancellationToken.ThrowIfCancellationRequested();
                var (sent, wasUnknown) = (time.GetTimestamp(), mayHaveHappened);
                mayHaveHappened = isWrite;
                Response response;
                try
                {
                    response = await send(node).ConfigureAwait(false);
                }
                catch (Exception exception) when (exception is ConnectionLostException or TimeoutException or NotSentException)
                {
                    var isSent = exception is not (NotSentException or ConnectionLostException { IsSent: false });
                    mayHaveHappened = wasUnknown || (isWrite && isSent);
                    if (isSent && IsUnsafeToRepeat(request))
                    {
                        throw;
                    }

                    Lose(node.Wire, exception, request, sent);
                    continue;
                }
                catch (CommandException exception) when (exception is not WireProtocolException { IsSent: true })
                {
                    // The node rejected the connection without reading the request.
                    mayHaveHappened = wasUnknown;
                    throw;
                }

                _outage = null;
                mayHaveHappened = wasUnknown;
                if (isWrite && response.ErrCode == ServerError.ReadOnly)
                {
                    readOnly.Add(node.Wire.Address);
                    node.Wire.Dispose();
                    continue;
                }

                return wasUnknown && !StoreCaller.IsFinal(TcpMessages.ToStatus(response).Error, mayHaveHappened: true)
                    ? throw ServerError.From(request, response)
                    : response;
            }
        }
        catch (OperationCanceledException) when (mayHaveHappened)
        {
            throw new OutcomeUnknownException("interrupted before the response arrived");
        }
        catch (Exception exception) when (mayHaveHappened && exception is CommandException or ConnectionLostException)
        {
            throw new OutcomeUnknownException(exception.Message);
        }
        catch (CannotConnectException exception) when (readOnly.Count > 0)
        {
            var refusal = ServerError.From(request, new Response { ErrCode = ServerError.ReadOnly });
            throw exception.Failures.Count == 0 ? refusal : new CommandException(
                $"{refusal.Message}; tried {string.Join(", ", readOnly)}, "
                + $"and could not connect to {string.Join(", ", exception.Failures)}");
        }
    }

    private void Lose(WireConnection wire, Exception cause, Request request, long sent)
    {
        // After a timeout, this also moves the node's other requests elsewhere.
        wire.Dispose();
        if (request.Verb is DoozerVerb.Wait or DoozerVerb.Follow && time.GetElapsedTime(sent) >= ServedAfter)
        {
            _outage = null;
            transport.Answered();
        }

        var reason = cause is NotSentException ? cause.Message
            : cause is TimeoutException || wire.WasUnresponsive ? "unresponsive"
            : ConnectFailure.Describe(cause);
        Fail($"{new ConnectFailure(wire.Address, reason)}");
    }

    private void Fail(string tried) => (_outage ??= new(new(time, outageTimeout, transport.Connection))).Tried = tried;

    private async Task<CompatibleConnection> ConnectAsync(List<ServerAddress> readOnly, CancellationToken cancellationToken)
    {
        await _reconnecting.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            while (true)
            {
                if (transport.Current is null && _outage is { } outage && outage.Attempts++ is > 0 and var attempt)
                {
                    var retry = transport.Connection.Retry;
                    await retry.PauseAsync(attempt - 1, outage.Limit.Remaining, time, cancellationToken).ConfigureAwait(false);
                    if (outage.Limit.IsExpired)
                    {
                        throw new CommandException(
                            $"connection lost: no answer for {outageTimeout.TotalSeconds:0} s; tried {outage.Tried}");
                    }
                }

                try
                {
                    return await transport.ConnectAsync(readOnly).WaitAsync(cancellationToken).ConfigureAwait(false);
                }
                catch (CannotConnectException exception) when (transport.HasReachedNode && readOnly.Count == 0)
                {
                    Fail(string.Join(", ", exception.Failures));
                }
            }
        }
        finally
        {
            _reconnecting.Release();
        }
    }

    /// <summary>The time since the last answer.</summary>
    private sealed class Outage(CallDeadline limit)
    {
        public CallDeadline Limit => limit;

        public int Attempts { get; set; }

        public string Tried { get; set; } = "";
    }
}
