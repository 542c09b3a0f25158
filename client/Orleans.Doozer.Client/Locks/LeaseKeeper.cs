using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>
/// Sends a client's overdue renewals and ownership checks from one dedicated thread, over blocking TCP. The usual requests need
/// the thread pool for their timers and replies. While they succeed, the keeper has neither a thread nor a connection.
/// </summary>
internal sealed class LeaseKeeper : IDisposable
{
    // A batch and its responses fit into the socket buffers, so it can be written before any response is read.
    private const int BatchSize = 64;
    private static readonly TimeSpan MaxSleep = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeProvider Time = DedicatedTimers.Instance;
    private readonly Lock _lock = new();
    private readonly HashSet<Heartbeat> _heartbeats = [];
    private readonly BlockingCaller _caller;
    private readonly Func<bool> _isClosed;
    private readonly ITimer _timer;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;
    private bool _isWorking;
    private int _failures;
    private volatile string? _problem;

    public LeaseKeeper(BlockingCaller caller, Func<bool> isClosed)
    {
        _caller = caller;
        _isClosed = isClosed;
        _timer = Time.CreateTimer(_ => Work(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Gets why the latest attempt failed, or null if it succeeded.</summary>
    public string? Problem => _problem;

    public void Add(Heartbeat heartbeat)
    {
        lock (_lock)
        {
            _heartbeats.Add(heartbeat);
            WakeWithin(heartbeat.UntilOverdue);
        }
    }

    public void Remove(Heartbeat heartbeat)
    {
        lock (_lock)
        {
            _heartbeats.Remove(heartbeat);
        }
    }

    public void Dispose()
    {
        lock (_lock)
        {
            _timer.Dispose();
            _heartbeats.Clear();
            if (!_isWorking)
            {
                _caller.Dispose();
            }
        }
    }

    private void WakeWithin(TimeSpan delay)
    {
        delay = TimeSpan.FromTicks(Math.Clamp(delay.Ticks, 0, MaxSleep.Ticks));
        var at = Time.GetElapsedTime(0) + delay;
        if (!_isWorking && at < _wakeAt)
        {
            _wakeAt = at;
            _timer.Change(delay, Timeout.InfiniteTimeSpan);
        }
    }

    private void Work()
    {
        var isClosed = _isClosed();
        Heartbeat[] overdue;
        lock (_lock)
        {
            if (_isWorking)
            {
                return;
            }

            _isWorking = true;
            _heartbeats.RemoveWhere(heartbeat => isClosed || heartbeat.Validity.Lost.IsCancellationRequested);
            overdue = [.. _heartbeats.Where(heartbeat => heartbeat.UntilOverdue <= TimeSpan.Zero)];
        }

        var pause = Send(overdue);
        lock (_lock)
        {
            _isWorking = false;
            _wakeAt = TimeSpan.MaxValue;
            if (_heartbeats.Count == 0)
            {
                _caller.Disconnect();
                return;
            }

            _caller.DisconnectIfIdle();
            WakeWithin(pause ?? _heartbeats.Min(heartbeat => heartbeat.UntilOverdue));
        }
    }

    /// <summary>Sends the heartbeats, renewals first. Returns the pause before a retry, or null if all were answered.</summary>
    private TimeSpan? Send(Heartbeat[] overdue)
    {
        string? problem = null;
        try
        {
            foreach (var batch in overdue.OrderBy(heartbeat => heartbeat is not Heartbeat.Renewal).Chunk(BatchSize))
            {
                problem = SendBatch(batch) ?? problem;
            }
        }
        catch (IOException exception)
        {
            problem = exception.Message;
        }

        _problem = problem;
        if (problem is null)
        {
            _failures = 0;
            return null;
        }

        _caller.AvoidNode();
        _failures++;
        return Backoff.GetDelay(_failures - 1, FirstRetryDelay, MaxRetryDelay, Random.Shared);
    }

    /// <summary>Sends one batch, and returns an error that the node reported, if any.</summary>
    private string? SendBatch(Heartbeat[] batch)
    {
        // This timeout leaves time for four unresponsive nodes.
        var timeout = batch.Min(heartbeat => heartbeat.Interval) / 2;
        var sent = Time.GetTimestamp();
        var responses = _caller.Call(Array.ConvertAll(batch, heartbeat => heartbeat.CreateRequest()), timeout);
        string? problem = null;
        foreach (var (heartbeat, response) in batch.Zip(responses))
        {
            if (response.HasErrCode)
            {
                // Even a denial proves no loss, because the client port may need a key that the Orleans transport does not.
                problem = BlockingConnection.DescribeError(response);
            }
            else if (heartbeat.IsConfirmedBy(response))
            {
                heartbeat.Validity.Confirm(sent);
            }
            else
            {
                Remove(heartbeat);
                heartbeat.Validity.Expire();
            }
        }

        return problem;
    }
}
