using System.Net.WebSockets;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;
using Orleans.Doozer.Viewer.Feeds;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>Accepts the pages' WebSocket connections, and closes them with a status code that gives the reason.</summary>
internal sealed partial class LiveRoutes(
    DoozerViewerOptions options, ViewerNode node, AccessPolicy policy, SessionStore sessions, SessionRoutes session,
    ClusterFeed cluster, LockFeed locks, PaxosFeed paxos, Series series, TimeProvider time, IHostApplicationLifetime lifetime,
    TokenSessions tokenSessions, ReadBarrier barrier, ILogger<LiveRoutes> logger)
{
    private const int InvalidMessage = 4400;
    private const int SessionEnded = 4401;
    private const int TryAgainLater = 1013;
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan ConfirmationInterval = TimeSpan.FromSeconds(1);
    private int _sockets;

    public void Map(IEndpointRouteBuilder routes) =>
        routes.MapGet("/api/live", ServeAsync).WithMetadata(AccessRequirement.ReadFeeds);

    private async Task ServeAsync(HttpContext context)
    {
        var serving = node.Require(context);
        if (!context.WebSockets.IsWebSocketRequest)
        {
            throw ViewerException.BadRequest("this route requires a WebSocket connection");
        }

        try
        {
            if (Interlocked.Increment(ref _sockets) > options.MaxSockets)
            {
                throw new ViewerException(
                    StatusCodes.Status429TooManyRequests,
                    "tooMany",
                    $"this node has reached its limit of {options.MaxSockets} WebSocket connections; close a page");
            }

            await ReadBarrier.ConfirmAsync(context, serving);
            await RunAsync(context, serving, context.Features.GetRequiredFeature<Caller>());
        }
        finally
        {
            Interlocked.Decrement(ref _sockets);
        }
    }

    private async Task RunAsync(HttpContext context, ServingNode serving, Caller caller)
    {
        var acceptsStale = ReadBarrier.IsStale(context);
        var isStale = acceptsStale && !await barrier.HasQuorumAsync(serving);

        // The source is not disposed, because the secret may be revoked as the page disconnects. It holds only memory.
        var revoked = new CancellationTokenSource();
        using var registration =
            caller is { Session: null, Secret: { } secret } ? policy.RegisterRevocation(secret, revoked.Cancel) : null;
        var sessionEnd = caller.Session is { } name ? sessions.GetExpiryToken(name) : revoked.Token;
        using var socket = await context.WebSockets.AcceptWebSocketAsync();
        using var end = CancellationTokenSource.CreateLinkedTokenSource(
            context.RequestAborted, sessionEnd, serving.Stopped, lifetime.ApplicationStopping);

        // Canceling a socket operation aborts the socket, so "abort" is separate from "end", which allows a close handshake.
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var feeds = new FeedPump(serving, caller, cluster, locks, paxos, series, time);
        var connection = new LiveConnection(
            socket, serving, feeds, session.Describe(context, caller, csrf: null), caller.Token,
            () => tokenSessions.IsUnchanged(caller, serving), options.SendTimeout, time, abort.Token);
        connection.IsStale = isStale;
        var confirming = ConfirmAsync(connection, serving, acceptsStale, end.Token);
        var sending = connection.SendAsync(end.Token);
        var receiving = connection.ReceiveAsync();
        await Task.WhenAny(sending, receiving, confirming);
        await end.CancelAsync();
        var hasSamePermissions = tokenSessions.IsUnchanged(caller, serving);
        var code = sessionEnd.IsCancellationRequested ? SessionEnded
            : serving.Stopped.IsCancellationRequested || !hasSamePermissions || confirming.IsCompletedSuccessfully ? TryAgainLater
            : lifetime.ApplicationStopping.IsCancellationRequested ? (int)WebSocketCloseStatus.EndpointUnavailable
            : receiving.Exception?.InnerException is JsonException ? InvalidMessage
            : receiving.IsCompletedSuccessfully ? (int)WebSocketCloseStatus.NormalClosure
            : (int)WebSocketCloseStatus.InternalServerError;
        abort.CancelAfter(CloseTimeout);
        await FinishAsync(sending);
        await CloseAsync(socket, code, receiving.Exception?.InnerException is JsonException bad ? bad.Message : "", abort.Token);
        await FinishAsync(receiving);
        await FinishAsync(confirming);
    }

    /// <summary>Checks the quorum periodically. Returns when it is lost, unless the client accepts stale data.</summary>
    private async Task ConfirmAsync(
        LiveConnection connection, ServingNode serving, bool acceptsStale, CancellationToken cancellationToken)
    {
        while (acceptsStale || !connection.IsStale)
        {
            await Task.Delay(ConfirmationInterval, time, cancellationToken);
            connection.IsStale = !await barrier.HasQuorumAsync(serving).WaitAsync(cancellationToken);
        }
    }

    private async Task CloseAsync(WebSocket socket, int code, string reason, CancellationToken cancellationToken)
    {
        if (socket.State is not (WebSocketState.Open or WebSocketState.CloseReceived))
        {
            return;
        }

        var shown = reason.Length <= 100 ? reason : reason[..100];
        await FinishAsync(socket.CloseOutputAsync((WebSocketCloseStatus)code, shown, cancellationToken));
    }

    /// <summary>Awaits a loop. Cancellation, a disconnect and a protocol violation by the page are not server errors.</summary>
    private async Task FinishAsync(Task loop)
    {
        try
        {
            await loop;
        }
        catch (Exception exception)
            when (exception is OperationCanceledException or WebSocketException or JsonException or IOException)
        {
            LogEnded(exception.Message);
        }
        catch (Exception exception)
        {
            LogFailed(exception);
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "A web UI connection closed: {Reason}")]
    private partial void LogEnded(string reason);

    [LoggerMessage(2, LogLevel.Error, "Unexpected error in a web UI connection; please report it.")]
    private partial void LogFailed(Exception exception);
}
