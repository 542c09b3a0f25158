using System.Diagnostics.CodeAnalysis;

namespace Doozer.Silo;

/// <summary>
/// Fails the grain calls that are still running shortly after shutdown begins. Orleans stops a silo only when all its calls
/// have completed, but watches run until their timeout, and so do writes without a majority. The caller retries on another
/// node, as if this one had already stopped, and a write is still applied only once.
/// </summary>
[SuppressMessage("Design", "CA1001",
    Justification = "Calls may hold the token after the silo has stopped, and a canceled source holds only memory.")]
internal sealed class ShutdownDrain : IIncomingGrainCallFilter
{
    // An election takes a third of this time, so stopping one node of several loses no call.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private readonly CancellationTokenSource _deadline = new();

    public ShutdownDrain(IHostApplicationLifetime lifetime) =>
        lifetime.ApplicationStopping.Register(() => _deadline.CancelAfter(Timeout));

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        var call = context.Invoke();
        try
        {
            await (call.IsCompleted ? call : call.WaitAsync(_deadline.Token));
        }
        catch (OperationCanceledException) when (_deadline.IsCancellationRequested)
        {
            throw new SiloUnavailableException("this node is shutting down; use another one");
        }
    }
}
