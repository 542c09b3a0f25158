using System.Diagnostics.CodeAnalysis;

namespace Doozer.Silo;

/// <summary>
/// Orleans stops a silo only when all calls to it have ended. Where a majority has gone too, writes would wait for all their time, and watches always do. So what is
/// still under way a moment after the stop began is given up as if the node had gone already: its caller asks another one, and a write is applied once all the same.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "Calls may still hold the token when the silo is gone; cancelled it holds nothing but memory.")]
internal sealed class Farewell : IIncomingGrainCallFilter
{
    // A new leader is found in a third of it: whoever stops one node of several loses no call.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);
    private readonly CancellationTokenSource _over = new();

    public Farewell(IHostApplicationLifetime lifetime) => lifetime.ApplicationStopping.Register(() => _over.CancelAfter(Patience));

    public async Task Invoke(IIncomingGrainCallContext context)
    {
        var call = context.Invoke();
        try
        {
            await (call.IsCompleted ? call : call.WaitAsync(_over.Token));
        }
        catch (OperationCanceledException) when (_over.IsCancellationRequested)
        {
            throw new SiloUnavailableException("this node is shutting down; use another one");
        }
    }
}
