using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>
/// What an Orleans client knows about its connection to the cluster. Until there is one, calls wait for it: an application's services may
/// start before its client. And they end when it loses a gateway. Orleans knows at once when that is closed, as it is when the node dies,
/// and yet lets the calls that went through it wait for their time limits; which calls those are it does not tell. So all end as lost, and
/// are made again: a write with the same request id, which the store applies once.
/// </summary>
/// <param name="opened">Completes when there is a connection; null where there is nothing to wait for, as in a silo.</param>
internal sealed class ClusterConnection(Task? opened = null)
{
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Tolerance = TimeSpan.FromMilliseconds(20);
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _step;
    private long _advancedAt;
    private long _heldUp;

    /// <summary>Completes when there is a connection.</summary>
    public Task Opened { get; } = opened ?? Task.CompletedTask;

    /// <summary>While there is no gateway at all: which cluster is out of reach, in one clause.</summary>
    public string? Away { get; set; }

    /// <summary>Why there is none yet.</summary>
    public string Problem { get; set; } = "the application's Orleans client is not connected to its cluster yet; it connects "
        + "when the host starts";

    /// <summary>The newest revision that the cluster has told.</summary>
    public Func<Revision> Reached { get; set; } = () => default;

    /// <summary>Whether the cluster can decide: answers a question that takes a majority of its nodes.</summary>
    public Func<Task<bool>> Decides { get; set; } = () => Task.FromResult(true);

    /// <summary>Gets the pauses between the attempts of a call.</summary>
    public RetrySchedule Retry { get; init; } = RetrySchedule.Default;

    /// <summary>Gets the function that connects before a retry, or null if the transport reconnects in the background.</summary>
    public Func<Task>? Reconnect { get; init; }

    /// <summary>Gets whether the transport keeps one connection, which it opens when a call needs it.</summary>
    public bool IsOnDemand => Reconnect is not null;

    /// <summary>Gets the callback for an attempt that timed out.</summary>
    public Action TimedOut { get; init; } = static () => { };

    /// <summary>Why no call can be made any more, though nobody has disposed of the client; null while they can.</summary>
    public Func<string?> DescribeEnd { get; init; } = () => null;

    /// <summary>Whether the application has not begun to start the host, whose silo or Orleans client the calls go through.</summary>
    public Func<bool> IsUnstarted { get; init; } = () => false;

    /// <summary>That in one clause; null when it has.</summary>
    public string? Unstarted => IsUnstarted() ? "this application's host is not started, and calls go through its own silo or Orleans client; call after 'await app.StartAsync()'" : null;

    /// <summary>When the first connection last came a step further. The time of a call counts from then: a processor that has too much to do makes a start slow, and no outage.</summary>
    public long AdvancedAt => Volatile.Read(ref _advancedAt);

    /// <summary>How long this process has stood still before the first connection, because others had the processor. That is no time of the cluster.</summary>
    public TimeSpan HeldUp => new(Interlocked.Read(ref _heldUp));

    /// <summary>Completes when the cluster has said that this program has nothing to look for there: <see cref="Problem"/> says why. Then no call waits.</summary>
    public Task Refused => Volatile.Read(ref _refused).Task;

    /// <summary>Whether the client was disposed of.</summary>
    public bool IsEnded { get; private set; }

    /// <summary>The first connection has come a step further. There are few, and each counts once: so no call waits for ever.</summary>
    /// <param name="step">How far it has come.</param>
    /// <param name="now">When.</param>
    public void Advance(ConnectionStep step, long now)
    {
        var before = Volatile.Read(ref _step);
        if (before < (int)step && Interlocked.CompareExchange(ref _step, (int)step, before) == before)
        {
            Volatile.Write(ref _advancedAt, now);
        }
    }

    /// <summary>Finds out how long this process stands still, until there is a connection. It asks to be woken at fixed times: whoever is woken late had no processor.</summary>
    public async Task CountHeldUpAsync()
    {
        while (!Opened.IsCompleted && !IsEnded)
        {
            var started = Stopwatch.GetTimestamp();
            await Task.Delay(Beat).ConfigureAwait(false);
            if (Stopwatch.GetElapsedTime(started) - Beat is var late && late > Tolerance)
            {
                HoldUp(late);
            }
        }
    }

    /// <summary>This process has stood still.</summary>
    public void HoldUp(TimeSpan time) => Interlocked.Add(ref _heldUp, time.Ticks);

    /// <summary>No call can be made any more: nobody waits any longer.</summary>
    public void End(string reason = "the client was disposed of")
    {
        IsEnded = true;
        Refuse(reason);
        Lost();
    }

    /// <summary>The cluster wants nothing to do with this program.</summary>
    public void Refuse(string reason)
    {
        Problem = reason;
        _refused.TrySetResult();
    }

    /// <summary>It may have changed its mind.</summary>
    public void HopeAgain()
    {
        if (_refused.Task.IsCompleted && !IsEnded)
        {
            Volatile.Write(ref _refused, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    /// <summary>Orleans tells how many gateways it is connected to.</summary>
    public void Changed(GatewayCountChangedEventArgs gateways)
    {
        if (gateways.NumberOfConnectedGateways < gateways.PreviousNumberOfConnectedGateways)
        {
            Lost();
        }
    }

    /// <summary>A gateway was lost. Calls that are made from now on find another.</summary>
    public void Lost() => Interlocked.Exchange(ref _next, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>The answer of a call that has just been made; a loss between the two is left to the call's time limits.</summary>
    /// <exception cref="IOException">A gateway was lost first.</exception>
    public async Task<T> WaitAsync<T>(Task<T> call)
    {
        if (await Task.WhenAny(call, Volatile.Read(ref _next).Task).ConfigureAwait(false) != call)
        {
            Attempts.Abandon(call);
            throw new IOException("the connection to an Orleans gateway closed during the call");
        }

        return await call.ConfigureAwait(false);
    }
}

/// <summary>How far a client has come with its first connection.</summary>
internal enum ConnectionStep
{
    Begun,

    /// <summary>A node has said which cluster is there.</summary>
    Found,

    /// <summary>The parts of Orleans' client are made.</summary>
    Prepared,

    /// <summary>A gateway has answered.</summary>
    Reached,

    /// <summary>Calls can be made.</summary>
    Open,
}
