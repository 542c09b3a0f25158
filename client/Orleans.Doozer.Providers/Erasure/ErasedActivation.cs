namespace Orleans.Doozer;

/// <summary>
/// Marks an activation whose grain is being erased. An erasure leaves no tombstone, so no ETag would reject the write of a timer,
/// of an interleaving call or of <c>OnDeactivateAsync</c>.
/// </summary>
internal sealed class ErasedActivation
{
    /// <summary>Rejects the activation's further writes, and deactivates it when its running calls have completed.</summary>
    public static void Retire(IGrainContext activation)
    {
        activation.SetComponent(new ErasedActivation());
        activation.Deactivate(new(DeactivationReasonCode.ApplicationRequested, "The grain is being erased."));
    }

    /// <summary>Rejects a write of a grain's state if its caller is a retired activation of that grain.</summary>
    public static void RejectWrite(IGrainContext? caller, GrainId grain)
    {
        if (caller?.GetComponent<ErasedActivation>() is not null && caller.GrainId == grain)
        {
            throw new InvalidOperationException(
                "The state was not written, because this activation has called EraseGrainAsync. Do not write or clear a state "
                + "after that call. The grain's next call gets a new activation.");
        }
    }
}
