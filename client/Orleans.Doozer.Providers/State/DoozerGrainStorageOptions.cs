using Orleans.Doozer;
using Orleans.Storage;

#pragma warning disable IDE0130 // The options are in the namespace of the method that takes them.

namespace Orleans.Hosting;

/// <summary>Configures a Doozer grain storage provider.</summary>
public sealed class DoozerGrainStorageOptions : IStorageProviderSerializerOptions
{
    /// <summary>Gets or sets the state serializer. The default is the serializer registered under the storage's name, or else
    /// Orleans' JSON serializer.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>Gets or sets the name of the store that holds the state. The default, null, is the store of the application's
    /// client. Changing the name moves no state.</summary>
    public string? Store { get; set; }

    /// <summary>Gets or sets whether states are encrypted when they are written. A silo without a key then does not start.
    /// Give all silos the key first. The default, null, keeps an encrypted state encrypted, and writes others in plaintext.
    /// Only false replaces ciphertext with plaintext.</summary>
    public bool? Encrypt { get; set; }

    /// <summary>Gets or sets whether states are compressed when they are written. Plain and compressed states are always
    /// readable. The default, null, compresses unless the state is encrypted, because a compressed size can reveal a
    /// secret. It also skips a state that fits easily and has few repetitions, such as an image; true compresses those too.
    /// </summary>
    public bool? Compress { get; set; }

    /// <summary>Gets or sets the keys that encrypt and decrypt states. The default, null, uses <c>DOOZER_ENCRYPTION_KEY</c> or
    /// <c>DOOZER_ENCRYPTION_KEY_FILE</c>.</summary>
    public EncryptionKeys? EncryptionKeys { get; set; }
}
