namespace Orleans.Doozer;

/// <summary>The encryption of one grain storage of the silo, which its events and Data Protection keys follow.</summary>
/// <param name="IsOn">Whether the storage encrypts what it writes, or null if that is not set.</param>
/// <param name="Keys">The storage's own keys, or null for those of the process.</param>
internal sealed record StorageEncryption(bool? IsOn, EncryptionKeys? Keys);
