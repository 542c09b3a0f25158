#pragma warning disable CA2007 // A reader's calls must continue on its agent's scheduler.

namespace Orleans.Doozer.Streaming;

/// <summary>Adds the silo to the reason of a subscriber that does not answer, because restarting it is the remedy.</summary>
internal sealed class SubscriberLocator(IGrainFactory grains, IClusterMembershipService membership, TimeProvider time)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public async Task<IReadOnlyList<Failure>> LocateAsync(IReadOnlyList<Failure> failures)
    {
        var recorded = await Task.WhenAll(failures.Take(FailureRecord.MaxFailures).Select(LocateAsync));
        return [.. recorded, .. failures.Skip(recorded.Length)];
    }

    private async Task<Failure> LocateAsync(Failure failure)
    {
        if (!failure.IsUnanswered() || !GrainId.TryParse(failure.Subscriber, out var grain) || grain.IsClient())
        {
            return failure;
        }

        try
        {
            var silo = await grains.GetGrain<IManagementGrain>(0).GetActivationAddress(grains.GetGrain(grain)).AsTask()
                .WaitAsync(Timeout, time);
            return silo is null ? failure : failure with { Reason = $"{failure.Reason}; its silo is {Describe(silo)}" };
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            return failure with { Reason = $"{failure.Reason}; its silo is unknown ({exception.GetType().Name})" };
        }
    }

    // Lists of nodes lack the Orleans port. They have the node's ID, which is the name of an embedded silo.
    private string Describe(SiloAddress silo) => membership.CurrentSnapshot.Members.GetValueOrDefault(silo)?.Name is [_, ..] name
        ? $"{name} at {silo.Endpoint}"
        : $"{silo.Endpoint}";
}
