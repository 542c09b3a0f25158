using System.Buffers;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Transfers;
using Orleans.Doozer.Security;
using DoozerVerb = Orleans.Doozer.Protocol.Wire.DoozerVerb;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>Serves one client: reads its frames in order and runs the requests concurrently.</summary>
internal sealed class GatewayConnection
{
    private static readonly object ClusterMemberKey = new();
    private static readonly TimeSpan YieldInterval = TimeSpan.FromMilliseconds(0.2);
    private static readonly TimeSpan ShutdownGracePeriod = TimeSpan.FromSeconds(1);
    private readonly ConnectionContext _context;
    private readonly DoozerGatewayOptions _options;
    private readonly ILogger _logger;
    private readonly TimeProvider _clock;
    private readonly Session _session;
    private readonly ResponseSender _sender;
    private readonly RequestRunner _runner;
    private readonly TransferClient _requests;
    private readonly TransferClient _responses;

    // The memory of the large frame that is being received.
    private IDisposable? _frameMemory;
    private bool _isClosing;

    public GatewayConnection(
        ConnectionContext context,
        IStoreNode? node,
        DoozerGatewayOptions options,
        GatewayMetrics metrics,
        GatewayGuards guards,
        ILogger logger,
        TimeProvider clock,
        IStoreNodes? stores = null,
        NodeStartup? startup = null)
    {
        _context = context;
        _options = options;
        _logger = logger;
        _clock = clock;
        _session = new(node, options, metrics, guards, context.RemoteEndPoint, clock)
        {
            Disconnect = Disconnect,
            CloseGracefully = CloseGracefully,
            Stores = stores,
            Startup = startup,
        };
        _requests = new(guards.Transfers.Requests, DisconnectSlowClient);
        _responses = new(guards.Transfers.Responses, DisconnectSlowClient);
        _sender = new(context.Transport.Output, options, guards.Transfers, _responses, OnSent, FailSending, clock);
        _runner = new(_session, _sender.Send, _requests, _responses, metrics, logger, context.ConnectionId);
    }

    /// <summary>Serves the client until either side closes the connection. Only in-flight writes outlive this call.</summary>
    public async Task RunAsync()
    {
        // ConnectionClosed also fires when the client half-closes; frames that arrived earlier must still be read.
        using var closed = _context.ConnectionClosed.Register(_session.CancelWaits);
        var lifetime = _context.Features.Get<IConnectionLifetimeNotificationFeature>();
        using var stopping = lifetime?.ConnectionClosedRequested.Register(Stop) ?? default;
        var sending = _sender.RunAsync();
        var rejected = false;
        try
        {
            rejected = !await AuthenticateAsync() || await ReadAsync();
        }
        catch (Exception problem) when (problem is IOException or OperationCanceledException or ConnectionAbortedException)
        {
            // The connection broke, or the client was disconnected for not reading.
            _session.Abort();
        }
        finally
        {
            _frameMemory?.Dispose();
            _session.CancelWaits();
            _session.Watches.Close();
            await _runner.DrainAsync(_options.DrainTimeout, _clock);
            _sender.Complete();
            await sending;
            _runner.Close();
            _session.Abort();
        }

        // A linger waits for the network, which does not follow the node's clock.
        if (rejected)
        {
            await Linger.AfterRejectionAsync(_context, TimeProvider.System);
        }
        else if (_isClosing)
        {
            await Linger.UntilIdleAsync(_context, TimeProvider.System);
        }
    }

    /// <summary>Loads the permissions of the client's access token before any request is read. Returns false if the token is
    /// unknown. Cluster members have already authenticated in the TLS handshake.</summary>
    private async Task<bool> AuthenticateAsync()
    {
        if (_context.Features.Get<ITlsConnectionFeature>()?.ClientCertificate is not { } certificate)
        {
            return true;
        }

        // The quota key must be set before the first request, so that each wait is released from the quota it was charged to.
        var name = AccessToken.NameOf(certificate);
        _session.Watches.QuotaKey = name;
        _requests.Token = name;
        _responses.Token = name;
        var identity = _context.Features.Get<ConnectionIdentity>();
        if (name is null)
        {
            if (_options.IsOrleansPeer(certificate))
            {
                _session.Credentials.UseClusterIdentity();
            }

            _session.ConnectionLimitError = identity?.Authenticate(ClusterMemberKey);
            return true;
        }

        var gate = new TokenGate(_session, certificate, name, _clock);
        if (!_session.HasJoined)
        {
            // This node cannot look up the token yet. Closing the connection would look like a rejection of the token.
            _session.UnconfirmedToken = gate;
            return true;
        }

        if (!await gate.AuthenticateAsync())
        {
            return Reject(AccessToken.Unknown);
        }

        _session.ConnectionLimitError = identity?.Authenticate(name);
        _ = DisconnectOnTokenChangeAsync(gate);
        return true;
    }

    private async Task DisconnectOnTokenChangeAsync(TokenGate gate)
    {
        try
        {
            await gate.WaitForChangeAsync();
            Disconnect("its access token was changed or revoked");
        }
        catch (OperationCanceledException)
        {
            // The connection closed before the token changed.
        }
    }

    private void CloseGracefully()
    {
        _isClosing = true;
        _context.Transport.Input.CancelPendingRead();
    }

    private void Disconnect(string reason)
    {
        _session.Abort();
        _context.Abort(new ConnectionAbortedException(reason));
    }

    /// <summary>Reads and starts requests until the input ends. Returns true if the server rejected the client.</summary>
    private async Task<bool> ReadAsync()
    {
        var input = _context.Transport.Input;
        while (true)
        {
            var result = await input.ReadAsync();
            var buffer = result.Buffer;
            var started = _clock.GetTimestamp();
            while (true)
            {
                var limit = _session.FrameBytesMax;
                var status = FrameReader.TryRead(ref buffer, limit, out var frame, out var length);
                if (status != FrameStatus.BadLength && length > TransferBudget.SmallBytes)
                {
                    // The transport reads only a little ahead, so the rest of the frame waits in the client.
                    _requests.ReportProgress();
                    _frameMemory ??= await _requests.ReserveAsync(length, _session.Aborted);
                }

                if (status == FrameStatus.Incomplete)
                {
                    break;
                }

                var keepReading = status == FrameStatus.Complete ? await StartAsync(frame) : RejectFrame(length, limit);
                if (!keepReading)
                {
                    input.AdvanceTo(buffer.Start);
                    return true;
                }

                // Without yielding, a client that pipelines continuously would monopolize this thread.
                if (_clock.GetElapsedTime(started) > YieldInterval)
                {
                    await Task.Yield();
                    started = _clock.GetTimestamp();
                }
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (result.IsCompleted || result.IsCanceled)
            {
                return false;
            }
        }
    }

    private async ValueTask<bool> StartAsync(ReadOnlySequence<byte> frame)
    {
        IncomingRequest request;
        try
        {
            request = IncomingRequest.Parser.ParseFrom(frame);
        }
        catch (InvalidProtocolBufferException)
        {
            return Reject("a request cannot be decoded; it is not a protobuf message");
        }

        if (request.Verb != DoozerVerb.Access)
        {
            await _runner.StartAsync(request, _frameMemory);
            _frameMemory = null;
            return true;
        }

        _frameMemory?.Dispose();
        _frameMemory = null;
        if (!await _session.Guards.Throttle.TryAsync(_session.Client, () => TryAccessAsync(request), _session.InputClosed))
        {
            _session.Guards.Audit.Refused(_session.AuditIdentity, "a wrong secret");
        }

        return _session.Credentials.Failures < _options.MaxFailedAccess;
    }

    private async ValueTask<bool> TryAccessAsync(IncomingRequest request)
    {
        var failures = _session.Credentials.Failures;
        await _runner.StartAsync(request);
        return _session.Credentials.Failures == failures;
    }

    private bool RejectFrame(int length, int limit) =>
        Reject(_session.Principal is { Token: not null, CanWrite: false } reader
            ? reader.AuthorizeAnyWrite()!.Message
            : FrameReader.DescribeLength(length, limit));

    private bool Reject(string reason)
    {
        _session.Guards.Audit.Refused(_session.AuditIdentity, reason);
        _sender.Send(new(ErrorResponses.Other(reason), HoldsSlot: false));
        return false;
    }

    /// <summary>Handles node shutdown. In-flight requests get only a short grace period, because without a majority they would
    /// run until their deadlines.</summary>
    private void Stop()
    {
        _session.AbortAfter(ShutdownGracePeriod);
        _context.Transport.Input.CancelPendingRead();
    }

    private void OnSent(int count, int slots) => _runner.OnSent(count, slots);

    private void DisconnectSlowClient(string reason)
    {
        if (!_session.Aborted.IsCancellationRequested)
        {
            _logger.TooSlow(_context.ConnectionId, _context.RemoteEndPoint, reason);
        }

        Disconnect(reason);
    }

    private void FailSending(string? reason)
    {
        _session.Abort();
        if (reason is not null)
        {
            _logger.TooSlow(_context.ConnectionId, _context.RemoteEndPoint, reason);
            _context.Abort(new ConnectionAbortedException(reason));
        }

        // The reading loop may not have noticed that the connection is broken.
        _context.Transport.Input.CancelPendingRead();
    }
}
