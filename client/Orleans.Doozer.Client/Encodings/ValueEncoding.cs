namespace Orleans.Doozer;

/// <summary>Describes how a value is stored. The default is a plain value.</summary>
/// <param name="IsCompressed">Whether the value is compressed, inside any encryption.</param>
/// <param name="KeyId">The ID of the key that encrypts it, or null.</param>
internal readonly record struct ValueEncoding(bool IsCompressed, string? KeyId);
