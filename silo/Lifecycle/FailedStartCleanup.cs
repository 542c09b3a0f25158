using Orleans.Doozer.Runtime;

namespace Doozer.Silo;

/// <summary>Stops the services of a silo whose start failed, because the process may go on with another silo.</summary>
/// <remarks>
/// Orleans does not stop a silo that has not started, and its grain directory spins forever if it is only disposed. Stopping every
/// lifecycle stage is no remedy, because disposing the silo then waits forever. So the stop is held below the directory's stage,
/// and disposal releases the rest.
/// </remarks>
internal sealed class FailedStartCleanup : ILifecycleParticipant<ISiloLifecycle>
{
    private const int Stage = NodeStages.FailedStart;
    private volatile bool _isStarted;
    private TaskCompletionSource? _reached;

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(nameof(FailedStartCleanup), Stage, OnStart, OnStop);

    /// <summary>Stops the stages from the grain directory's upward, without waiting for requests.</summary>
    public Task RunAsync(ILifecycleObserver lifecycle)
    {
        if (!_isStarted)
        {
            return Task.CompletedTask;
        }

        var reached = _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
        return Task.WhenAny(reached.Task, lifecycle.OnStop(new CancellationToken(canceled: true)));
    }

    private Task OnStart(CancellationToken cancellationToken)
    {
        _isStarted = true;
        return Task.CompletedTask;
    }

    private Task OnStop(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _reached, null) is not { } reached)
        {
            return Task.CompletedTask;
        }

        reached.SetResult();
        return new TaskCompletionSource().Task;
    }
}
