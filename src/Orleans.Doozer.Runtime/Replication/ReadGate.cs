namespace Orleans.Doozer.Runtime.Replication;

/// <summary>
/// Groups the linearizable reads of one store. Reads that arrive before a step share its quorum round and timeout.
/// </summary>
internal sealed class ReadGate(StoreHost host, StoreHostServices services)
{
    private readonly Lock _lock = new();
    private ReadInput? _latest;

    /// <summary>Completes when the applied state contains every write that was acknowledged before the call.</summary>
    /// <exception cref="DoozerUnavailableException">No majority answered in time.</exception>
    public Task WaitAsync(CancellationToken cancellationToken) => Join().WaitAsync(cancellationToken);

    private Task Join()
    {
        ReadInput group;
        bool isIdle;
        lock (_lock)
        {
            if (_latest is { IsOpen: true })
            {
                return _latest.Readers.Task;
            }

            isIdle = _latest is null || _latest.Readers.Task.IsCompleted;
            group = _latest = new ReadInput();
        }

        if (isIdle)
        {
            host.Post(group);
        }
        else
        {
            // Under load, stepping immediately would give every read its own group. This group stays open until the thread pool
            // runs the step.
            host.Schedule(group);
        }

        _ = FailAfterTimeoutAsync(group);
        return group.Readers.Task;
    }

    private async Task FailAfterTimeoutAsync(ReadInput group)
    {
        var timeout = services.Options.RequestTimeout;
        await group.Readers.Task.WaitAsync(timeout, services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (group.Readers.Task.IsCompleted)
        {
            return;
        }

        host.Post(group);
        var disks = DiskProblems.Describe(host, services) is { } problem ? $"; {problem}; free space there" : "";
        group.Readers.TrySetException(new DoozerUnavailableException(
            $"no majority of the store's voters answered within {timeout.TotalSeconds:0.#} s{disks}; "
            + $"a local read still works, and so does 'doozer get -r {host.Machine?.Current.Revision}'"));
    }
}
