using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>A connection whose node has answered the handshake.</summary>
internal interface INodeLink : IDisposable
{
    NodeInfo Node { get; }

    bool IsOpen { get; }

    Task Closed { get; }
}

/// <summary>Connects to an address. It returns either a link or a failure, and does not throw.</summary>
internal delegate Task<(TLink? Link, DialFailure? Failure)> Dialer<TLink>(
    ConnectionAction.Dial dial, CancellationToken cancellationToken);

/// <summary>Runs a <see cref="ConnectionPolicy"/>: performs its actions, and passes it their results.</summary>
internal sealed class Connector<TLink>(ConnectionPolicy policy, Dialer<TLink> dialer, ILogger logger, TimeProvider time)
    : IDisposable
    where TLink : class, INodeLink
{
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeEndpoint, (CancellationTokenSource Attempt, TLink? Link)> _connections = [];
    private TaskCompletionSource<(ConnectionStatus, TLink?)>? _round;
    private TLink[] _links = [];    // Copy-on-write.
    private ITimer? _timer;
    private int _timerNumber;
    private bool _isDisposed;

    /// <summary>Gets or sets the function that returns the latest revision that the client has seen.</summary>
    public Func<Revision> GetSeenRevision { get; set; } = () => default;

    /// <summary>Gets or sets the callback for each status. It runs under the connector's lock.</summary>
    public Action<ConnectionStatus> Reported { get; set; } = static _ => { };

    /// <summary>Gets the links that calls may use.</summary>
    public TLink[] Links => Volatile.Read(ref _links);

    /// <summary>Returns an open link, or connects until the policy reports a status. Callers share the attempt.</summary>
    public Task<(ConnectionStatus Status, TLink? Link)> ConnectAsync(IReadOnlyCollection<string> excluded, bool asksAll)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            if (_round is null || (_round.Task.IsCompleted && _links is not [{ IsOpen: true }, ..]))
            {
                _round = new(TaskCreationOptions.RunContinuationsAsynchronously);
                Handle(policy => policy.Connect(excluded, asksAll));
            }

            return _round.Task;
        }
    }

    /// <summary>Passes an event to the policy, and performs the resulting actions.</summary>
    public void Handle(Action<ConnectionPolicy> input, Func<bool>? isCurrent = null)
    {
        lock (_lock)
        {
            if (_isDisposed || isCurrent?.Invoke() == false)
            {
                return;
            }

            policy.SeenRevision = GetSeenRevision();
            input(policy);
            while (policy.Actions.TryDequeue(out var action))
            {
                EmptyContext.Run(() => Perform(action));
            }
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _isDisposed = true;
            _timer?.Dispose();
            _connections.Keys.ToList().ForEach(Close);
            _round?.TrySetCanceled();
        }
    }

    private void Perform(ConnectionAction action)
    {
        switch (action)
        {
            case ConnectionAction.Dial dial:
                var attempt = new CancellationTokenSource();
                _connections.Add(dial.Endpoint, (attempt, null));

                // A command would wait a millisecond for the first pool thread. Actions stay in order if a dial ends inline.
                _ = policy.IsOnDemand ? DialAsync(dial, attempt) : Task.Run(() => DialAsync(dial, attempt));
                break;
            case ConnectionAction.Close close:
                Close(close.Endpoint);
                break;
            case ConnectionAction.Use use:
                Volatile.Write(ref _links, [.. _links, _connections[use.Endpoint].Link!]);
                break;
            case ConnectionAction.SetTimer timer:
                var number = ++_timerNumber;
                _timer?.Dispose();
                TimerCallback expire = _ => Handle(policy => policy.OnTimer(), () => number == _timerNumber);
                _timer = time.CreateTimer(expire, null, timer.Delay, Timeout.InfiniteTimeSpan);
                break;
            case ConnectionAction.Log log:
                ConnectionReporter.LogOtherCluster(logger, log.IsIgnored ? LogLevel.Error : LogLevel.Warning, log.Message);
                break;
            case ConnectionStatus status:
                Reported(status);
                _round!.TrySetResult((status, _links.FirstOrDefault()));
                break;
        }
    }

    private void Close(NodeEndpoint endpoint)
    {
        _connections.Remove(endpoint, out var connection);
        Volatile.Write(ref _links, Array.FindAll(_links, link => link != connection.Link));
        connection.Link?.Dispose();
        connection.Attempt.Cancel();
    }

    private async Task DialAsync(ConnectionAction.Dial dial, CancellationTokenSource attempt)
    {
        await Task.Delay(dial.Delay, time, attempt.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (attempt.IsCancellationRequested)
        {
            return;
        }

        var (link, failure) = await dialer(dial, attempt.Token).ConfigureAwait(false);
        if (link is null)
        {
            Handle(policy => policy.OnFailed(dial.Endpoint, failure!), IsCurrent);
            return;
        }

        using (link)
        {
            var opened = time.GetTimestamp();
            Handle(policy => Add(policy, link), IsCurrent);
            await link.Closed.WaitAsync(attempt.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Handle(policy => policy.OnClosed(dial.Endpoint, time.GetElapsedTime(opened)), IsCurrent);
        }

        bool IsCurrent() => _connections.GetValueOrDefault(dial.Endpoint).Attempt == attempt;

        void Add(ConnectionPolicy policy, TLink link)
        {
            _connections[dial.Endpoint] = (attempt, link);
            policy.OnConnected(dial.Endpoint, link.Node);
        }
    }
}
