namespace Orleans.Doozer;

/// <summary>
/// The state of a client's connection to the cluster. Calls wait for the first connection, because an application's services may
/// start before its Orleans client.
/// </summary>
/// <remarks>
/// Orleans detects a closed gateway connection immediately, but lets the calls that used it run into their timeouts and does not
/// report which calls those are. All pending calls therefore fail and are retried when a gateway is lost. A retried write keeps
/// its request id, so the store applies it once.
/// </remarks>
/// <param name="opened">Completes on the first connection. Null means that there is nothing to wait for, as in a silo.</param>
internal sealed class ClusterConnection(Task? opened = null)
{
    private TaskCompletionSource _gatewayLost = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource _refused = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes on the first connection.</summary>
    public Task Opened { get; } = opened ?? Task.CompletedTask;

    /// <summary>Gets or sets a clause that names the unreachable cluster while no node is connected; otherwise, null.</summary>
    public string? OutageReason { get; set; }

    /// <summary>Gets or sets the reason why there is no connection.</summary>
    public string Problem { get; set; } = "the application's Orleans client is not connected to its cluster yet; it connects "
        + "when the host starts";

    /// <summary>Gets or sets the function that returns the latest revision that the client has seen.</summary>
    public Func<Revision> GetLatestRevision { get; set; } = () => default;

    /// <summary>Gets or sets the cluster's client ports, or null if the client does not know them, as in a silo.</summary>
    public ClientPorts? ClientPorts { get; set; }

    /// <summary>Gets or sets the message that explains why the client uses TCP instead of Orleans, or null.</summary>
    public string? FallbackNotice { get; set; }

    /// <summary>Gets the pauses between the attempts of a call.</summary>
    public RetrySchedule Retry { get; init; } = RetrySchedule.Default;

    /// <summary>Gets the function that returns why the underlying host can no longer make calls, or null while it can.</summary>
    public Func<string?> GetShutdownReason { get; init; } = () => null;

    /// <summary>Gets the function that returns whether the host of the silo or Orleans client is yet to be started.</summary>
    public Func<bool> IsUnstarted { get; init; } = () => false;

    /// <summary>Gets the startup of the host that carries the calls, or null if the client has its own connection.</summary>
    public StoreStartup? Startup { get; init; }

    /// <summary>Gets a clause for error messages if the host has not been started; otherwise, null.</summary>
    public string? UnstartedReason => IsUnstarted()
        ? "this application's host is not started, and calls go through its own silo or Orleans client; "
            + "call after 'await app.StartAsync()'"
        : null;

    /// <summary>Gets the progress of the first connection.</summary>
    public ConnectionProgress Progress { get; } = new();

    /// <summary>
    /// Gets a task that completes when the cluster rejects this client. Calls then fail without waiting, and
    /// <see cref="Problem"/> holds the reason.
    /// </summary>
    public Task Refused => Volatile.Read(ref _refused).Task;

    /// <summary>Gets whether the client or its host has shut down.</summary>
    public bool IsClosed { get; private set; }

    /// <summary>Returns why the underlying host cannot address a call yet or any longer, or null if it can.</summary>
    public string? FindHostProblem() => GetShutdownReason() ?? Startup?.FindPlacementProblem();

    /// <summary>Closes the connection permanently and fails all pending calls.</summary>
    public void Close(string reason = "the client was disposed of")
    {
        IsClosed = true;
        Refuse(reason);
        OnGatewayLost();
    }

    /// <summary>Records that the cluster rejects this client.</summary>
    public void Refuse(string reason)
    {
        Problem = reason;
        _refused.TrySetResult();
    }

    /// <summary>Clears the rejection so that calls retry.</summary>
    public void ClearRefusal()
    {
        if (_refused.Task.IsCompleted && !IsClosed)
        {
            Volatile.Write(ref _refused, new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
    }

    /// <summary>Handles a change in the number of gateways that Orleans is connected to.</summary>
    public void OnGatewayCountChanged(GatewayCountChangedEventArgs gateways)
    {
        if (gateways.NumberOfConnectedGateways < gateways.PreviousNumberOfConnectedGateways)
        {
            OnGatewayLost();
        }
    }

    /// <summary>Fails the pending calls because a gateway was lost. Later calls use another gateway.</summary>
    public void OnGatewayLost() =>
        Interlocked.Exchange(ref _gatewayLost, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    /// <summary>Waits for a call that has just started. A gateway loss before this wait is left to the call's timeouts.</summary>
    /// <exception cref="GatewayLostException">A gateway was lost first.</exception>
    public async Task<T> WaitAsync<T>(Task<T> call)
    {
        if (await Task.WhenAny(call, Volatile.Read(ref _gatewayLost).Task).ConfigureAwait(false) != call)
        {
            call.Abandon();
            throw new GatewayLostException();
        }

        return await call.ConfigureAwait(false);
    }
}
