namespace Orleans.Doozer;

internal static class DeactivationExtensions
{
    /// <summary>Deactivates a grain after its running calls, and lets the next activation serve the waiting ones.</summary>
    /// <remarks>With an exception in the reason, Orleans would reject the waiting calls instead of forwarding them.</remarks>
    public static void DeactivateAfterFailure(this IGrainContext activation, string reason) =>
        activation.Deactivate(new(DeactivationReasonCode.ApplicationError, reason));
}
