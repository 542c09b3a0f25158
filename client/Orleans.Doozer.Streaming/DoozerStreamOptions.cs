using Orleans.Doozer;

#pragma warning disable IDE0130 // The options are in the namespace of the method that takes them.

namespace Orleans.Hosting;

/// <summary>Configures a Doozer stream provider.</summary>
public sealed class DoozerStreamOptions
{
    /// <summary>Gets or sets the name of the store that holds the events. The default, null, is the store of the application's
    /// client. All silos and clients must use the same store. Changing the name moves no events.</summary>
    public string? Store { get; set; }

    /// <summary>Gets or sets how many attempts deliver a batch to a subscriber, before the batch moves to <c>failed</c>. Within
    /// one attempt, the call is repeated for <c>StreamPullingAgentOptions.MaxEventDeliveryTime</c>, which is one minute by
    /// default. The default is 5.</summary>
    public int MaxAttempts { get; set; } = 5;

    /// <summary>Gets the types of events that a subscription of another type skips, including their derived types. Any other
    /// event that does not fit a subscription moves its batch to <c>failed</c>. The subscriber's process applies this.</summary>
    public ISet<Type> IgnoredEventTypes { get; } = new HashSet<Type>();

    /// <summary>Gets or sets whether a silo has the events encrypted. Orleans clients follow the silos, and then need the key to
    /// publish. The default, null, encrypts if a Doozer grain storage of the silo does, as with <c>EncryptState</c>.
    /// Ending the encryption takes false, here or in all those storages.</summary>
    public bool? Encrypt { get; set; }

    /// <summary>Gets or sets the keys that encrypt and decrypt events. The default, null, uses those of a Doozer grain
    /// storage, or else <c>DOOZER_ENCRYPTION_KEY</c> or <c>DOOZER_ENCRYPTION_KEY_FILE</c>.</summary>
    public EncryptionKeys? EncryptionKeys { get; set; }
}
