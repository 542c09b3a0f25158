using Microsoft.Extensions.DependencyInjection;

#pragma warning disable CA2007 // The activation's components belong to its scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>Keeps a discarded batch from its handler if its call has outrun the cancellation by <see cref="Withdrawals"/>.</summary>
/// <remarks>
/// An erasure deletes the batches before it ends its activation, and a stream is delivered in order. A later activation therefore
/// has to check each stream only until it finds a batch that exists.
/// </remarks>
internal static class DiscardedBatches
{
    public static async ValueTask<bool> ContainsAsync(IGrainContext activation, DoozerStreamBatch batch)
    {
        var stream = new QualifiedStreamId(batch.Provider!, batch.StreamId);
        if (activation.GrainInstance is not IGrainBase || activation.GetComponent<CurrentStreams>()?.Contains(stream) == true)
        {
            return false;
        }

        if (activation.ActivationServices.GetKeyedService<StreamStore>(batch.Provider) is not { } store)
        {
            return false;
        }

        using var scope = UnsampledScope.Start();
        if (!(await store.Client.StatAsync(batch.Path!)).Exists)
        {
            return true;
        }

        var current = activation.GetComponent<CurrentStreams>() ?? [];
        current.Add(stream);
        activation.SetComponent(current);
        return false;
    }

    private sealed class CurrentStreams() : HashSet<QualifiedStreamId>(StreamIdComparer.Instance);
}
