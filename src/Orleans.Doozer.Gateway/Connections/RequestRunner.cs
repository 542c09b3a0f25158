using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>Runs a connection's requests concurrently, within its limits, and answers each exactly once.</summary>
/// <remarks>The second argument of <paramref name="send"/> is whether the response holds a slot until it is sent.</remarks>
[SuppressMessage("Design", "CA1001", Justification = "A write may outlive the connection; the semaphore holds only memory.")]
internal sealed class RequestRunner(
    Session session, Action<Response, bool> send, GatewayMetrics metrics, ILogger logger, string connectionId)
{
    private readonly SemaphoreSlim _slots = new(session.Options.MaxOutstanding);
    private readonly TagSet _tags = new();
    private readonly TaskCompletionSource _idle = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _running = 1;   // The reading loop counts as one, so the count reaches 0 only once.
    private int _waiting;

    /// <summary>
    /// Starts a request once a slot is free. Until then nothing more is read, so TCP applies backpressure. The verb's own checks
    /// run before this method returns, so they happen in arrival order.
    /// </summary>
    public async ValueTask StartAsync(IncomingRequest request)
    {
        if (!_slots.Wait(0, CancellationToken.None))
        {
            await _slots.WaitAsync(session.Aborted);
        }

        metrics.Requests.Add(1);
        if (request.HasTag && !_tags.TryTake(request.Tag))
        {
            Send(request, ErrorResponses.Of(DoozerErrorCode.TagInUse), holdsSlot: true);
            return;
        }

        Interlocked.Increment(ref _running);
        _ = RunAsync(new ClientRequest(session, request, TryPark));
    }

    /// <summary>Releases the slots of responses that have been sent.</summary>
    public void FreeSlots(int count) => _slots.Release(count);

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

    private async Task RunAsync(ClientRequest request)
    {
        var response = await AnswerAsync(request);
        if (request.Message.HasTag)
        {
            _tags.Release(request.Message.Tag);
        }

        if (request.WaitCost > 0)
        {
            Interlocked.Add(ref _waiting, -request.WaitCost);
            session.Watches.ReleaseWait(request.WaitCost);
        }

        if (response is not null)
        {
            AuditDeniedWrite(request, response);
            Send(request.Message, response, holdsSlot: request.WaitCost == 0);
        }

        DecrementRunning();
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

    private void Send(IncomingRequest request, Response response, bool holdsSlot)
    {
        if (request.HasTag)
        {
            response.Tag = request.Tag;
        }

        if (request.Verb < DoozerVerb.Status)
        {
            response.ClearReason();
        }

        send(response, holdsSlot);
    }

    private void AuditDeniedWrite(ClientRequest request, Response response)
    {
        if (VerbTable.IsWrite(request.Message.Verb) && response.Reason == (int)DoozerErrorCode.AccessDenied)
        {
            var action = DoozerPath.IsValid(request.Path) ? $"a write to {request.Path}" : "a write";
            session.Guards.Audit.Refused(session.AuditIdentity, action);
        }
    }

    private bool TryPark(int count)
    {
        if (Interlocked.Add(ref _waiting, count) > session.Options.MaxWaiting || !session.Watches.TryReserveWait(count))
        {
            Interlocked.Add(ref _waiting, -count);
            return false;
        }

        _slots.Release();
        return true;
    }

    private void DecrementRunning()
    {
        if (Interlocked.Decrement(ref _running) == 0)
        {
            _idle.TrySetResult();
        }
    }
}
