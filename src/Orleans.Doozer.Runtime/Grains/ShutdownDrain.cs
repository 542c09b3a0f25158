using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Runtime.Shutdown;

namespace Orleans.Doozer.Runtime.Grains;

/// <summary>
/// Fails the calls to Doozer's grains that are still running when the silo leaves its cluster. Orleans stops a silo only when
/// all its calls have completed, but watches run until their timeout, and so do writes without a majority. The caller retries on
/// another node, as if this one had already stopped, and a write is still applied only once.
/// </summary>
[SuppressMessage("Design", "CA1001",
    Justification = "Calls may hold the tokens after the silo has stopped, and a canceled source holds only memory.")]
internal sealed class ShutdownDrain(ApplicationGrains application) : ILifecycleParticipant<ISiloLifecycle>
{
    private readonly CancellationTokenSource _leaving = new();
    private readonly CancellationTokenSource _deadline = new();

    /// <summary>Gets a token that is canceled when the pending watches fail.</summary>
    public CancellationToken Leaving => _leaving.Token;

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ShutdownDrain), NodeStages.Membership, _ => Task.CompletedTask, BeginAsync);

    /// <summary>Continues a call, and fails it if the silo must not wait for it.</summary>
    public Task Invoke(IIncomingGrainCallContext context)
    {
        var call = context.Invoke();
        if (call.IsCompleted)
        {
            return call;
        }

        return context.Grain switch
        {
            // A watch has nothing to finish, and resumes elsewhere.
            WatchGrain => DrainAsync(call, maySaveState: false, _leaving.Token),
            StoreGrain when context.InterfaceMethod.DeclaringType == typeof(IStoreWatchGrain) =>
                DrainAsync(call, maySaveState: false, _leaving.Token),
            NodeGrain => DrainAsync(call, maySaveState: false, _deadline.Token),
            StoreGrain or DirectoryGrain =>
                DrainAsync(call, maySaveState: !PublicGrainsOnlyFilter.IsExternal(context.SourceId), _deadline.Token),
            _ => call,
        };
    }

    private Task BeginAsync(CancellationToken cancellationToken)
    {
        _deadline.CancelAfter(ShutdownSchedule.CallDrainTimeout);
        return _leaving.CancelAsync();
    }

    private async Task DrainAsync(Task call, bool maySaveState, CancellationToken deadline)
    {
        await call.WaitAsync(deadline)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (!call.IsCompleted && !(maySaveState && application.AreActive))
        {
            call.Ignore();
            throw new SiloUnavailableException("this node is shutting down; use another one");
        }

        await call;
    }
}
