using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Server;

/// <summary>
/// Fails clients' calls to Doozer that are still running shortly after the stores begin to stop. Orleans stops a silo only when
/// all its calls have completed, but watches run until their timeout, and so do writes without a majority. The caller retries on
/// another node, as if this one had already stopped, and a write is still applied only once.
/// </summary>
[SuppressMessage("Design", "CA1001",
    Justification = "Calls may hold the token after the silo has stopped, and a canceled source holds only memory.")]
internal sealed class ShutdownDrain(IOptions<DoozerOptions> options)
    : IIncomingGrainCallFilter, ILifecycleParticipant<ISiloLifecycle>
{
    // An election takes a third of this time, so stopping one node of several loses no call.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _deadline = new();
    private readonly bool _hasApplication = !options.Value.RefuseOtherGrains;

    public void Participate(ISiloLifecycle lifecycle) =>
        lifecycle.Subscribe(nameof(ShutdownDrain), EmbeddedState.ServingStage, _ => Task.CompletedTask, Begin);

    public Task Invoke(IIncomingGrainCallContext context)
    {
        var call = context.Invoke();
        return call.IsCompleted || !IsDrained(context) ? call : DrainAsync(call);
    }

    private Task Begin(CancellationToken cancellationToken)
    {
        _deadline.CancelAfter(Timeout);
        return Task.CompletedTask;
    }

    // The application's grains may still be saving their state. A watch resumes elsewhere, whichever process it belongs to.
    private bool IsDrained(IIncomingGrainCallContext context) => !_hasApplication || context.Grain switch
    {
        IWatchGrain => true,
        IStoreGrain or IDirectoryGrain =>
            context.SourceId is { } caller && caller.IsClient() && !caller.Key.AsSpan().StartsWith("hosted-"u8),
        _ => false,
    };

    private async Task DrainAsync(Task call)
    {
        try
        {
            await call.WaitAsync(_deadline.Token);
        }
        catch (OperationCanceledException) when (_deadline.IsCancellationRequested)
        {
            throw new SiloUnavailableException("this node is shutting down; use another one");
        }
    }
}
