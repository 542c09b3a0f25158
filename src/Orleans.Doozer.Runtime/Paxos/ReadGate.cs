namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>
/// Groups the linearizable reads of one store. Reads that arrive before a step share its quorum round and timeout.
/// </summary>
internal sealed class ReadGate(ReplicaHost host, ReplicaServices services)
{
    private readonly Lock _lock = new();
    private ReadInput? _latest;

    /// <summary>Completes when the applied state contains every write that was acknowledged before the call.</summary>
    /// <exception cref="DoozerUnavailableException">No majority answered in time.</exception>
    public Task WaitAsync(CancellationToken cancellationToken) =>
        host.Runner is { } runner ? Join(runner).WaitAsync(cancellationToken) : JoinNextReplicaAsync(cancellationToken);

    private async Task JoinNextReplicaAsync(CancellationToken cancellationToken)
    {
        await host.WaitUntilOpenAsync(cancellationToken).ConfigureAwait(false);
        await Join(host.RequiredRunner).WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private Task Join(ReplicaRunner runner)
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
            runner.Post(group);
        }
        else
        {
            // Under load, stepping immediately would give every read its own group. This group stays open until the thread pool
            // runs the step.
            runner.Schedule(group);
        }

        _ = FailAfterTimeoutAsync(runner, group);
        return group.Readers.Task;
    }

    private async Task FailAfterTimeoutAsync(ReplicaRunner runner, ReadInput group)
    {
        var timeout = services.Options.RequestTimeout;
        await group.Readers.Task.WaitAsync(timeout, services.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (group.Readers.Task.IsCompleted)
        {
            return;
        }

        runner.Post(group);
        var disks = DiskProblems.Describe(host, services) is { } problem ? $"; {problem}; free space there" : "";
        group.Readers.TrySetException(new DoozerUnavailableException(
            $"no majority of the store's voters answered within {timeout.TotalSeconds:0.#} s{disks}; "
            + $"a local read still works, and so does 'doozer get -r {host.Machine?.Current.Revision}'"));
    }
}
