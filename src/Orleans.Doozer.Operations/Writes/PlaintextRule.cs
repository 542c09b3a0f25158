namespace Orleans.Doozer.Operations.Writes;

/// <summary>Keeps an encrypted file encrypted when an operator writes it, in the CLI and in the web UI.</summary>
internal static class PlaintextRule
{
    /// <summary>Determines whether a write would replace ciphertext with a value that is not encrypted.</summary>
    public static bool IsViolated(ReadOnlySpan<byte> stored, ReadOnlySpan<byte> value) =>
        EncryptedValue.HasPrefix(stored) && !EncryptedValue.HasPrefix(value);

    /// <summary>Describes the cause of a refusal. The caller adds its own remedy.</summary>
    public static string Describe(string path) => $"{path} is encrypted, and the new value is plaintext";
}
