using System.Net.WebSockets;
using System.Text.Json;
using System.Threading.Channels;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Api;
using Orleans.Doozer.Viewer.Feeds;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>
/// The WebSocket connection of one page. A loop sends at most ten frames a second per subscription. It builds each frame from the
/// store's current state only after the previous send has completed, so frames never queue up.
/// </summary>
internal sealed class LiveConnection(
    WebSocket socket, ServingNode serving, FeedPump feeds, SessionInfo hello, Principal? token, Func<bool> isAuthorized,
    TimeSpan sendTimeout, TimeProvider time, CancellationToken abort)
{
    private static readonly TimeSpan FrameInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan StateInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LiveLag = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);
    private readonly Subscriptions _subscriptions = new(serving, token, time);
    private readonly Channel<ErrorFrame> _errors =
        Channel.CreateBounded<ErrorFrame>(new BoundedChannelOptions(16) { FullMode = BoundedChannelFullMode.DropWrite });

    private Task? _nextChange;
    private long? _framedAt;
    private long? _stateAt;
    private string _state = "";

    /// <summary>Gets or sets whether the node reaches no quorum, so that the frames may lack acknowledged writes.</summary>
    public bool IsStale { get; set; }

    /// <summary>Processes the page's messages until it closes the connection.</summary>
    /// <exception cref="JsonException">The page sent an invalid message.</exception>
    public async Task ReceiveAsync()
    {
        var reader = new PageReader(socket);
        while (await reader.ReadAsync(abort) is { } message)
        {
            if (_subscriptions.Apply(message) is { } refusal)
            {
                _errors.Writer.TryWrite(refusal);
            }
        }
    }

    /// <summary>Sends frames until the connection closes.</summary>
    public async Task SendAsync(CancellationToken cancellationToken)
    {
        await SendFrameAsync(JsonSerializer.SerializeToUtf8Bytes(hello with { Type = "hello" }, ViewerJson.Shapes.SessionInfo));
        while (!cancellationToken.IsCancellationRequested)
        {
            // The task is captured before any state is read, so a concurrent change interrupts the wait immediately.
            List<Task> wake = [_subscriptions.Changed];
            while (_errors.Reader.TryRead(out var refusal))
            {
                await SendFrameAsync(JsonSerializer.SerializeToUtf8Bytes(refusal, ViewerJson.Shapes.ErrorFrame));
            }

            var delay = StateInterval;
            await SendStateAsync();
            delay = Shorter(delay, await SendSourcesAsync(wake, cancellationToken));
            await SendStateAsync();
            foreach (var frame in feeds.Step(_subscriptions.Feeds, wake, ref delay))
            {
                await SendFrameAsync(frame);
            }

            delay = Shorter(delay, StateInterval - time.GetElapsedTime(_stateAt!.Value));
            await WaitAsync(wake, delay, cancellationToken);
        }
    }

    private static TimeSpan Shorter(TimeSpan left, TimeSpan right) => left < right ? left : right;

    /// <returns>The time that the loop may sleep.</returns>
    private async Task<TimeSpan> SendSourcesAsync(List<Task> wake, CancellationToken cancellationToken)
    {
        var sources = _subscriptions.Sources;
        if (sources.Count == 0)
        {
            return StateInterval;
        }

        var delay = FrameInterval - (_framedAt is { } framed ? time.GetElapsedTime(framed) : FrameInterval);
        if (sources.All(source => source.Cursor.Behind == 0) && sources.All(source => !source.Cursor.IsProgressDue))
        {
            // A pending wait for the store's next change is reused across iterations.
            if (_nextChange is not { IsCompleted: false })
            {
                await (_nextChange ?? Task.CompletedTask);
                _nextChange = WaitForChangeAsync(sources.Min(source => source.Cursor.Next.Value), cancellationToken);
            }

            wake.Add(_nextChange);
            return StateInterval;
        }

        if (delay > TimeSpan.Zero)
        {
            return delay;
        }

        _framedAt = time.GetTimestamp();
        foreach (var source in sources)
        {
            await SendSourceAsync(source, cancellationToken);
        }

        return TimeSpan.Zero;
    }

    private async Task SendSourceAsync(ISource source, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var frame in await source.ReadAsync(cancellationToken))
            {
                await SendFrameAsync(frame);
            }
        }
        catch (DoozerTooLateException)
        {
            _subscriptions.Remove(source);
            var frame = new TooLateFrame("tooLate", source.Id, source.Cursor.Oldest.Value, serving.Store.Status.Revision.Value);
            await SendFrameAsync(JsonSerializer.SerializeToUtf8Bytes(frame, ViewerJson.Shapes.TooLateFrame));
        }
        catch (DoozerException exception)
        {
            _subscriptions.Remove(source);
            var code = ViewerException.From(exception.Code, exception.Message).Code;
            var frame = new ErrorFrame("error", source.Id, code, exception.Message);
            await SendFrameAsync(JsonSerializer.SerializeToUtf8Bytes(frame, ViewerJson.Shapes.ErrorFrame));
        }
    }

    /// <summary>Waits for the first unsent revision. Watching from that revision catches changes since the last check.</summary>
    private async Task WaitForChangeAsync(long next, CancellationToken cancellationToken)
    {
        var request = new WatchRequest(Glob.Everything.Pattern, new(next), MaxWait, 1);
        var reply = await serving.Store.WatchAsync(request, cancellationToken);
        if (reply.Status.Error is not (DoozerErrorCode.None or DoozerErrorCode.TooLate))
        {
            throw DoozerException.From(reply.Status.Error, reply.Status.Detail);
        }
    }

    private async Task SendStateAsync()
    {
        var sources = _subscriptions.Sources;
        var isBehind = sources.Any(source => source.Cursor.MeasureLag() > LiveLag);
        var state = (IsStale, isBehind) switch
        {
            (true, _) => "stale",
            (_, true) => "behind",
            _ => "live",
        };
        if (state == _state && _stateAt is { } sent && time.GetElapsedTime(sent) < StateInterval)
        {
            return;
        }

        _state = state;
        _stateAt = time.GetTimestamp();
        var status = serving.Store.Status;
        var behind = isBehind ? sources.Max(source => source.Cursor.Behind) : 0;
        var frame = new StateFrame("state", state, status.Revision.Value, status.OldestRevision.Value, behind);
        await SendFrameAsync(JsonSerializer.SerializeToUtf8Bytes(frame, ViewerJson.Shapes.StateFrame));
    }

    private async Task WaitAsync(List<Task> wake, TimeSpan delay, CancellationToken cancellationToken)
    {
        if (delay > TimeSpan.Zero)
        {
            using var done = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            wake.Add(Task.Delay(delay, time, done.Token));
            await Task.WhenAny(wake);
            await done.CancelAsync();
        }
    }

    private async Task SendFrameAsync(byte[] frame)
    {
        // The check follows the read, so no frame has data from after a revocation. A state frame is due every second.
        if (!isAuthorized())
        {
            throw new OperationCanceledException("the access token was changed or revoked");
        }

        // Canceling a send aborts the socket, so a page that does not read must reconnect.
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(abort);
        timeout.CancelAfter(sendTimeout);
        await socket.SendAsync(frame.AsMemory(), WebSocketMessageType.Text, endOfMessage: true, timeout.Token);
    }
}
