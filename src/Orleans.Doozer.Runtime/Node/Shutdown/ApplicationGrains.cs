using System.Collections.Concurrent;

namespace Orleans.Doozer.Runtime.Shutdown;

/// <summary>Tracks this silo's activations other than Doozer's, in order to deactivate them before Orleans does.</summary>
internal sealed class ApplicationGrains : IActivationWorkingSetObserver
{
    private static readonly DeactivationReason Reason = new(DeactivationReasonCode.ShuttingDown, "This process is terminating.");
    private readonly ConcurrentDictionary<IGrainContext, bool> _activations = new(ReferenceEqualityComparer.Instance);
    private volatile bool _isClosed;
    private volatile bool _isDrained;

    /// <summary>Gets whether any activation may still have state to save.</summary>
    public bool AreActive => !_isDrained && !_activations.IsEmpty;

    public void OnAdded(IActivationWorkingSetMember member)
    {
        if (member is not IGrainContext { GrainInstance: { } grain } context || grain.GetType().Assembly == GetType().Assembly)
        {
            return;
        }

        _activations[context] = true;
        if (_isClosed)
        {
            // The activation has not handled a call yet. Orleans forwards or rejects the waiting ones.
            context.Deactivate(Reason);
        }
    }

    public void OnDeactivated(IActivationWorkingSetMember member)
    {
        if (member is IGrainContext context)
        {
            _activations.TryRemove(context, out _);
        }
    }

    /// <summary>Deactivates all activations. No later activation on this silo handles a call.</summary>
    public async Task DrainAsync(CancellationToken cancellationToken)
    {
        // During the first pass, running calls and OnDeactivateAsync can still call other grains.
        await DeactivateAllAsync(cancellationToken);
        _isClosed = true;
        await DeactivateAllAsync(cancellationToken);
        _isDrained = true;
    }

    /// <summary>Deactivates all activations, but lets a later call activate its grain again.</summary>
    public async Task DeactivateAsync(CancellationToken cancellationToken)
    {
        // The second pass covers the grains that OnDeactivateAsync has called during the first.
        await DeactivateAllAsync(cancellationToken);
        await DeactivateAllAsync(cancellationToken);
    }

    // Orleans uses the same limit at shutdown. It keeps the grains' writes from overloading the store.
    private Task DeactivateAllAsync(CancellationToken cancellationToken) => Parallel.ForEachAsync(
        _activations.Keys,
        new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount * 512, CancellationToken = cancellationToken },
        (context, _) =>
        {
            context.Deactivate(Reason, cancellationToken);
            return new(context.Deactivated);
        });
}
