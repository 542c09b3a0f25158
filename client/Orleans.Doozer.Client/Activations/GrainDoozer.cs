namespace Orleans.Doozer;

/// <summary>
/// Provides locks, elections and watches that belong to a grain's activation. Inject it into the grain's constructor. They are
/// released after <c>OnDeactivateAsync</c>, before the next activation starts, unless the cluster is unreachable.
/// <see cref="IDoozerLock.Lost"/> is canceled before that release.
/// </summary>
/// <remarks>
/// Callbacks run like those of <c>RegisterGrainTimer</c>: as turns of the grain, after <c>OnActivateAsync</c>, without a
/// <see cref="RequestContext"/>, and without keeping the grain active. If a callback throws, or a watch or election fails, the
/// error is logged and the grain is deactivated.
/// </remarks>
public sealed class GrainDoozer
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);
    private readonly ActivationScope _scope;
    private readonly GrainCallbacks _callbacks;

    /// <summary>Binds a client other than the default one to an activation. Call it in the grain's constructor.</summary>
    /// <exception cref="InvalidOperationException">The activation has already started.</exception>
    public GrainDoozer(IDoozer client, IGrainContext context)
    {
        ArgumentNullException.ThrowIfNull(client);
        ArgumentNullException.ThrowIfNull(context);
        Client = client;
        _scope = new(context);
        _callbacks = new(context);
    }

    /// <summary>Gets the client for reads and writes. Its own locks and watches belong to the silo.</summary>
    public IDoozer Client { get; }

    /// <summary>Waits for a lock, and holds it until it is disposed or the grain deactivates.</summary>
    /// <param name="target">The lock, or the name of an exclusive lock.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <remarks>If the lock is lost, the grain is deactivated.</remarks>
    public Task<IDoozerLock> AcquireLockAsync(LockTarget target, CancellationToken cancellationToken = default) =>
        AcquireLockAsync(target, null, cancellationToken);

    /// <summary>Waits for a lock, and holds it until it is disposed or the grain deactivates.</summary>
    /// <param name="target">The lock, or the name of an exclusive lock.</param>
    /// <param name="onLost">Runs if the lock is lost. With null, the grain is deactivated instead.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IDoozerLock> AcquireLockAsync(
        LockTarget target, Func<Task>? onLost, CancellationToken cancellationToken = default) =>
        (await TryAcquireLockAsync(target, Timeout.InfiniteTimeSpan, onLost, cancellationToken).ConfigureAwait(false))!;

    /// <summary>Tries to acquire a lock, and holds it until it is disposed or the grain deactivates.</summary>
    /// <param name="target">The lock, or the name of an exclusive lock.</param>
    /// <param name="timeout">The maximum wait, or zero to try once.</param>
    /// <param name="onLost">Runs if the lock is lost. With null, the grain is deactivated instead.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The lock, or null if it is still held when the timeout expires.</returns>
    public async Task<IDoozerLock?> TryAcquireLockAsync(
        LockTarget target, TimeSpan timeout, Func<Task>? onLost = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(target);

        // The monitor starts first, so that a deactivation cancels the wait and releases a lock that is granted meanwhile.
        var granted = new TaskCompletionSource<ActivationLock?>(TaskCreationOptions.RunContinuationsAsynchronously);
        ActivationLock? held = null;
        var monitor = _scope.Start($"lock '{target.Name}'", stopping => MonitorAsync(granted.Task, onLost, stopping));
        try
        {
            using var wait = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, monitor.Stopping);
            if (await Client.TryAcquireLockAsync(target, timeout, wait.Token).ConfigureAwait(false) is { } acquired)
            {
                held = new(RevocableLock.From(acquired), monitor);
            }

            return held;
        }
        finally
        {
            granted.SetResult(held);
        }
    }

    /// <summary>Campaigns in the background, and again after each lost term, until the grain deactivates.</summary>
    /// <param name="election">The election's name, which can be any text.</param>
    /// <param name="value">The value to publish, such as the grain's key.</param>
    /// <param name="onElected">
    /// Runs when a term begins, with a token that is canceled when it ends. The grain remains the leader after it returns.
    /// </param>
    /// <param name="onLost">Runs when a term is lost, before the next campaign.</param>
    /// <returns>A registration. Dispose it to resign and stop campaigning.</returns>
    public IDisposable Campaign(
        string election, ReadOnlyMemory<byte> value, Func<Leadership, CancellationToken, Task> onElected,
        Func<Task> onLost)
    {
        ArgumentException.ThrowIfNullOrEmpty(election);
        ArgumentNullException.ThrowIfNull(onElected);
        ArgumentNullException.ThrowIfNull(onLost);
        var work = $"election '{election}'";
        return _scope.Start(work, async stopping =>
        {
            while (true)
            {
                var leadership = await WinAsync(election, value, stopping).ConfigureAwait(false);
                await LeadAsync(work, leadership, onElected, onLost, stopping).ConfigureAwait(false);
            }
        });
    }

    /// <summary>Passes every change of the matching files to a callback, in order, until the grain deactivates.</summary>
    /// <param name="glob">The pattern, such as <c>/orders/**</c>.</param>
    /// <param name="from">The first revision of interest, or null for now. The default revision means the first change.</param>
    /// <param name="onChanges">Receives one to 1,000 changes at a time.</param>
    /// <param name="onReset">
    /// Receives all matching files if changes are no longer in the history; the watch then continues after their revision. With
    /// null, the watch fails instead.
    /// </param>
    /// <returns>A registration. Dispose it to stop watching.</returns>
    /// <exception cref="DoozerBadPathException">The pattern is invalid.</exception>
    public IDisposable Watch(
        string glob, Revision? from, Func<IReadOnlyList<DoozerEvent>, CancellationToken, Task> onChanges,
        Func<DoozerState, CancellationToken, Task>? onReset = null)
    {
        ArgumentNullException.ThrowIfNull(onChanges);
        return StartWatch(glob, from, start => Client.WatchAsync(glob, start), onChanges, onReset);
    }

    /// <summary>
    /// Passes the events of a watch with options to a callback, in order, until the grain deactivates. With a
    /// <see cref="WatchOptions.ProgressInterval"/>, the last event's revision advances a cursor even while no file changes.
    /// </summary>
    /// <param name="options">The pattern, the first revision, and what to report besides changes.</param>
    /// <param name="onEvents">Receives one to 1,000 events at a time.</param>
    /// <param name="onReset">
    /// Receives all matching files if changes are no longer in the history; the watch then continues after their revision. With
    /// null, the watch fails instead.
    /// </param>
    /// <returns>A registration. Dispose it to stop watching.</returns>
    /// <exception cref="DoozerBadPathException">The pattern is invalid.</exception>
    public IDisposable Watch(
        WatchOptions options, Func<IReadOnlyList<DoozerEvent>, CancellationToken, Task> onEvents,
        Func<DoozerState, CancellationToken, Task>? onReset = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(onEvents);
        return StartWatch(
            options.Glob, options.From, start => Client.WatchAsync(options with { From = start }), onEvents, onReset);
    }

    /// <summary>Passes all matching files to a callback, initially and after each change, until the grain deactivates.</summary>
    /// <param name="glob">The pattern, such as <c>/config/shop/**</c>.</param>
    /// <param name="onState">Receives the states of <see cref="FollowExtensions.FollowAsync"/>.</param>
    /// <returns>A registration. Dispose it to stop following.</returns>
    /// <exception cref="DoozerBadPathException">The pattern is invalid.</exception>
    public IDisposable Follow(string glob, Func<DoozerState, CancellationToken, Task> onState)
    {
        ArgumentNullException.ThrowIfNull(onState);
        _ = Glob.Parse(glob);
        var work = $"watch of '{glob}'";
        return _scope.Start(work, async stopping =>
        {
            await foreach (var state in Client.FollowAsync(glob, stopping).ConfigureAwait(false))
            {
                await _callbacks.RunAsync(work, token => onState(state, token), stopping).ConfigureAwait(false);
            }
        });
    }

    private static async Task WaitForLossAsync(CancellationToken lost, CancellationToken stopping)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(lost, stopping);
        await Task.Delay(Timeout.Infinite, either.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stopping.ThrowIfCancellationRequested();
    }

    private ActivationWork StartWatch(
        string glob, Revision? from, Func<Revision?, IAsyncEnumerable<DoozerEvent>> open,
        Func<IReadOnlyList<DoozerEvent>, CancellationToken, Task> onChanges, Func<DoozerState, CancellationToken, Task>? onReset)
    {
        var watch = open(from);
        var work = $"watch of '{glob}'";
        return _scope.Start(work, async stopping =>
        {
            while (true)
            {
                var turn = Task.CompletedTask;
                try
                {
                    await foreach (var changes in ChangeBatches.ReadAsync(watch, stopping).ConfigureAwait(false))
                    {
                        turn = _callbacks.RunAsync(work, token => onChanges(changes, token), stopping);
                        await turn.ConfigureAwait(false);
                    }

                    return;
                }
                catch (DoozerTooLateException) when (onReset is not null && !turn.IsFaulted)
                {
                    var state = await Client.FollowAsync(glob, stopping).FirstAsync(stopping).ConfigureAwait(false);
                    watch = open(state.Revision.Next);
                    await _callbacks.RunAsync(work, token => onReset(state, token), stopping).ConfigureAwait(false);
                }
            }
        });
    }

    private async Task LeadAsync(
        string work, Leadership leadership, Func<Leadership, CancellationToken, Task> onElected, Func<Task> onLost,
        CancellationToken stopping)
    {
        var held = leadership.MakeRevocable();
        using var term = CancellationTokenSource.CreateLinkedTokenSource(held.Lost, stopping);
        leadership.OnResigning(() => _ = term.CancelAsync());
        try
        {
            try
            {
                await _callbacks.RunUntilAsync(work, _ => onElected(leadership, term.Token), term.Token, stopping)
                    .ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (term.IsCancellationRequested || held.Lost.IsCancellationRequested)
            {
                // The callback has stopped with its term, which is not a failure of the grain.
            }

            // A grain that has disposed its leadership has not lost it, and does not campaign again.
            await WaitForLossAsync(held.Lost, stopping).ConfigureAwait(false);
            await _callbacks.RunAsync(work, _ => onLost(), stopping).ConfigureAwait(false);
        }
        finally
        {
            await _scope.ReleaseAsync(held, leadership.DisposeAsync).ConfigureAwait(false);
        }
    }

    private async Task MonitorAsync(Task<ActivationLock?> granted, Func<Task>? onLost, CancellationToken stopping)
    {
        if (await granted.ConfigureAwait(false) is not { } held)
        {
            return;
        }

        try
        {
            await WaitForLossAsync(held.Lost, stopping).ConfigureAwait(false);
            if (onLost is null)
            {
                _scope.Deactivate($"The lock '{held.Name}' was lost.");
                return;
            }

            // The callback may wait for the same lock, so the old queue entry must not outlast it.
            _ = held.ReleaseAsync();
            await _callbacks.RunUntilAsync($"lock '{held.Name}'", _ => onLost(), due: stopping, stopping).ConfigureAwait(false);
        }
        finally
        {
            await _scope.ReleaseAsync(held, () => new(held.ReleaseAsync())).ConfigureAwait(false);
        }
    }

    private async Task<Leadership> WinAsync(string election, ReadOnlyMemory<byte> value, CancellationToken stopping)
    {
        BackgroundWork.Enter();
        while (true)
        {
            try
            {
                return await Client.CampaignAsync(election, value, stopping).ConfigureAwait(false);
            }
            catch (DoozerUnavailableException)
            {
                // The client has not reached its cluster yet, and logs that itself.
                await Task.Delay(RetryDelay, stopping).ConfigureAwait(false);
            }
        }
    }
}
