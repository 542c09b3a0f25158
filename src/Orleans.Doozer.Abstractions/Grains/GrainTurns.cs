using Microsoft.Extensions.DependencyInjection;
using Orleans.Timers;

namespace Orleans.Doozer.Grains;

/// <summary>
/// Runs callbacks as turns of an activation. Each is a grain timer's tick, because that is the only kind of message that respects
/// the grain's reentrancy and can neither activate the grain nor reach another activation.
/// </summary>
internal sealed class GrainTurns
{
    private const string Marker = "Orleans.Doozer callback";

    // The period repeats a tick that a call filter has rejected.
    private static readonly GrainTimerCreationOptions Immediately = new(TimeSpan.Zero, TimeSpan.FromSeconds(1));
    private readonly IGrainContext _context;
    private readonly ITimerRegistry _timers;

    public GrainTurns(IGrainContext context)
    {
        _context = context;
        _timers = context.ActivationServices.GetRequiredService<ITimerRegistry>();
        context.SetComponent(this);
    }

    /// <summary>Determines whether a call runs such a callback. Orleans shows a timer's state only in its description.</summary>
    public static bool IsTurn(IGrainCallContext call) =>
        call is IIncomingGrainCallContext { InterfaceName: "IGrainTimerInvoker" } tick
        && tick.TargetContext.GetComponent<GrainTurns>() is not null
        && tick.Request.ToString()?.Contains(Marker, StringComparison.Ordinal) == true;

    /// <summary>Runs a callback and waits for it. The caller must cancel the token when the grain deactivates.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> callback, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var started = new TaskCompletionSource<Task>(TaskCreationOptions.RunContinuationsAsynchronously);
        var isClaimed = false;
        using var timer = _timers.RegisterGrainTimer(_context, (_, _) => TickAsync(), Marker, Immediately);
        using var cancellation = cancellationToken.Register(() =>
        {
            if (!Interlocked.Exchange(ref isClaimed, true))
            {
                started.SetCanceled(cancellationToken);
            }
        });
        await started.Task.Unwrap().ConfigureAwait(false);

        async Task TickAsync()
        {
            if (cancellationToken.IsCancellationRequested || Interlocked.Exchange(ref isClaimed, true))
            {
                return;
            }

            var running = InvokeAsync();
            started.SetResult(running);

            // The caller receives a failure, so the timer need not log it.
            await running.ConfigureAwait(
                ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task InvokeAsync() => await callback(cancellationToken).ConfigureAwait(true);
    }
}
