using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>Runs a connection's requests concurrently, within its limits, and completes each exactly once.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A write may outlive the connection; the semaphore holds only memory.")]
internal sealed class RequestRunner(
    Session session, Action<OutgoingResponse> send, TransferClient requests, TransferClient responses, GatewayMetrics metrics,
    ILogger logger, string connectionId)
{
    private readonly SemaphoreSlim _slots = new(session.Options.MaxOutstanding);
    private readonly RequestWindow _window = new(session.Guards.Transfers.Pipelining);
    private readonly TagSet _tags = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running = 1;   // The reading loop counts as one, so the count reaches 0 only once.
    private int _waiting;
    private volatile bool _knowsExtensions;

    /// <summary>
    /// Starts a request once a slot is free. Until then nothing more is read, so TCP applies backpressure. The verb's own checks
    /// run before this method returns, so they happen in arrival order.
    /// </summary>
    /// <param name="request">The request.</param>
    /// <param name="memory">The reservation of a large request, which is released when the request is answered.</param>
    public async ValueTask StartAsync(IncomingRequest request, IDisposable? memory = null)
    {
        if (!_slots.Wait(0, CancellationToken.None))
        {
            await _slots.WaitAsync(session.Aborted);
        }

        while (_window.TryEnter() is { } full)
        {
            await full.WaitAsync(session.Aborted);
        }

        metrics.Requests.Add(1);
        if (request.Verb >= DoozerVerb.Status)
        {
            _knowsExtensions = true;
        }

        if (request.HasTag && !_tags.TryTake(request.Tag))
        {
            memory?.Dispose();
            send(new(Address(request, ErrorResponses.Of(DoozerErrorCode.TagInUse)), HoldsSlot: true));
            return;
        }

        Interlocked.Increment(ref _running);
        _ = RunAsync(new ClientRequest(session, request, this), memory);
    }

    /// <summary>Admits further requests in place of those whose responses have been sent.</summary>
    public void OnSent(int count, int slots)
    {
        _window.Leave(count);
        if (slots > 0)
        {
            _slots.Release(slots);
        }
    }

    /// <summary>
    /// Moves a request from the running requests to the waiting ones, at a cost. Returns false if that would exceed a limit.
    /// </summary>
    public bool TryPark(int count)
    {
        if (Interlocked.Add(ref _waiting, count) > session.Options.MaxWaiting || !session.Watches.TryReserveWait(count))
        {
            Interlocked.Add(ref _waiting, -count);
            return false;
        }

        _window.Leave(1);
        _slots.Release();
        return true;
    }

    /// <summary>
    /// Sends a small response without completing its request. It takes a place in the window, as a pipelined request would, so
    /// pushing gives a client that does not read no additional memory.
    /// </summary>
    public bool TryPush(IncomingRequest request, Response response)
    {
        if (!_window.TryAdd())
        {
            return false;
        }

        response.Continues = true;
        send(new(Address(request, response), HoldsSlot: false));
        return true;
    }

    /// <summary>Returns the connection's memory after its last response.</summary>
    public void Close() => _window.Close();

    /// <summary>Waits, after the last request, until all are answered or canceled, or until the timeout expires.</summary>
    public async Task DrainAsync(TimeSpan timeout, TimeProvider clock)
    {
        DecrementRunning();
        try
        {
            await _idle.Task.WaitAsync(timeout, clock, session.Aborted);
        }
        catch (Exception problem) when (problem is TimeoutException or OperationCanceledException)
        {
            // The remaining writes have their own deadlines; their responses are discarded.
        }
    }

    private async Task RunAsync(ClientRequest request, IDisposable? memory)
    {
        var isLargeWrite = memory is not null && VerbTable.IsWrite(request.Message.Verb);
        var response = await (isLargeWrite ? AnswerLargeWriteAsync(request) : AnswerAsync(request));
        if (request.WaitCost > 0)
        {
            _window.Reenter();
        }

        OutgoingResponse? outgoing = null;
        if (response is not null)
        {
            AuditDeniedWrite(request, response);
            outgoing = new(Address(request.Message, response), HoldsSlot: request.WaitCost == 0);
        }

        if (outgoing is { } large && (request.Body is not null || large.Size > TransferBudget.SmallBytes))
        {
            outgoing = await ReserveAsync(request, large.Response);
        }

        memory?.Dispose();
        if (request.Message.HasTag)
        {
            _tags.Release(request.Message.Tag);
        }

        if (request.WaitCost > 0)
        {
            Interlocked.Add(ref _waiting, -request.WaitCost);
            session.Watches.ReleaseWait(request.WaitCost);
        }

        if (outgoing is { } ready)
        {
            send(ready);
        }

        DecrementRunning();
    }

    /// <summary>Encodes a large response once there is memory for it. Returns null if the connection closes first.</summary>
    private async ValueTask<OutgoingResponse?> ReserveAsync(ClientRequest request, Response response)
    {
        var isRepeatable = VerbTable.IsRepeatable(request.Message.Verb);
        var outgoing = TryEncode(request, response, grantedBytes: 0);
        while (outgoing is null)
        {
            var bytes = SplicedMessage.Measure(response, request.Body).TotalBytes;
            if (isRepeatable)
            {
                // A waiting response would hold memory too, so it is discarded, and the read runs again.
                request.Undo?.Invoke();
                request.Undo = null;
                request.Body = null;
                response.ClearValue();
            }

            var turn = responses.ReserveAsync(bytes, session.Aborted);
            await ((Task)turn).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (turn.IsCanceled)
            {
                return null;
            }

            using var granted = await turn;
            if (isRepeatable)
            {
                if (await AnswerAsync(request) is not { } repeated)
                {
                    return null;
                }

                response = Address(request.Message, repeated);
            }

            outgoing = TryEncode(request, response, bytes);
        }

        return outgoing;
    }

    private OutgoingResponse? TryEncode(ClientRequest request, Response response, long grantedBytes)
    {
        // A token can be rejected after its verb has produced a body.
        var body = response.HasErrCode ? null : request.Body;
        var size = SplicedMessage.Measure(response, body);

        // A repeated read may return more, and must not lose its turn again and again.
        var reservation = size.TotalBytes <= 2 * grantedBytes ? responses.Add(size) : responses.TryReserve(size);
        return reservation is null
            ? null
            : new(response, request.WaitCost == 0, SplicedMessage.Encode(response, body), reservation);
    }

    private async Task<Response?> AnswerLargeWriteAsync(ClientRequest request)
    {
        requests.BeginWrite();
        var response = await AnswerAsync(request);
        requests.EndWrite();
        return response;
    }

    /// <summary>Runs a request and returns its response, or null if the connection is closing and gets no response.</summary>
    private async Task<Response?> AnswerAsync(ClientRequest request)
    {
        if (session.ConnectionLimitError is { } limitError)
        {
            session.CloseGracefully?.Invoke();
            return ErrorResponses.LimitExceeded(limitError);
        }

        try
        {
            return await (session.UnconfirmedToken is { } gate ? gate.RunAsync(request) : VerbTable.RunAsync(request));
        }
        catch (DoozerUnavailableException refusal) when (session.Status.Broken is not null)
        {
            // The original Doozer clients give up on an error response, but fail over to another node on a disconnect.
            session.Disconnect?.Invoke(refusal.Message);
            return null;
        }
        catch (DoozerUnavailableException) when (request.Message.Verb < DoozerVerb.Status && !session.HasJoined)
        {
            // As above, but earlier responses must still be delivered, because STATUS reports the reason.
            session.CloseGracefully?.Invoke();
            return null;
        }
        catch (DoozerTooLateException refusal) when (_knowsExtensions)
        {
            // Only the node knows whether the revision was compacted or purged. The original clients expect no detail.
            var response = ErrorResponses.Of(refusal.Code);
            response.ErrDetail = refusal.Message;
            return response;
        }
        catch (DoozerException refusal)
        {
            return ErrorResponses.Of(refusal.Code, refusal.Message);
        }
        catch (OperationCanceledException) when (session.InputClosed.IsCancellationRequested)
        {
            return null;
        }
        catch (Exception problem)
        {
            // The client must get a response for any failure; otherwise its request would hang forever.
            logger.RequestFailed(problem, connectionId, request.Message.Verb);
            return ErrorResponses.Other(
                VerbTable.IsWrite(request.Message.Verb)
                    ? "outcome unknown: internal error; see the node's log"
                    : "internal error; see the node's log");
        }
    }

    private Response Address(IncomingRequest request, Response response)
    {
        if (request.HasTag)
        {
            response.Tag = request.Tag;
        }

        // The original verbs have no code for a missing quorum, which a client must recognize in order to try another node.
        var isOutage = _knowsExtensions && response.Reason == (int)DoozerErrorCode.Unavailable;
        if (request.Verb < DoozerVerb.Status && !isOutage)
        {
            response.ClearReason();
        }

        return response;
    }

    private void AuditDeniedWrite(ClientRequest request, Response response)
    {
        if (VerbTable.IsWrite(request.Message.Verb) && response.Reason == (int)DoozerErrorCode.AccessDenied)
        {
            var action = DoozerPath.IsValid(request.Path) ? $"a write to {request.Path}" : "a write";
            session.Guards.Audit.Refused(session.AuditIdentity, action);
        }
    }

    private void DecrementRunning()
    {
        if (Interlocked.Decrement(ref _running) == 0)
        {
            _idle.TrySetResult();
        }
    }
}
