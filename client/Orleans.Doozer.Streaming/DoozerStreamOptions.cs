#pragma warning disable IDE0130 // The options are in the namespace of the method that takes them.

namespace Orleans.Hosting;

/// <summary>Configures a Doozer stream provider.</summary>
public sealed class DoozerStreamOptions
{
    /// <summary>Gets or sets the name of the store that holds the events. The default, null, is the store of the application's
    /// client. All silos and clients must use the same store. Changing the name moves no events.</summary>
    public string? Store { get; set; }

    /// <summary>Gets or sets how many attempts deliver a batch to a subscriber, before the batch moves to <c>failed</c>. Within
    /// one attempt, Orleans retries for <c>StreamPullingAgentOptions.MaxEventDeliveryTime</c>, which is one minute by default.
    /// The default is 5.</summary>
    public int MaxAttempts { get; set; } = 5;
}
