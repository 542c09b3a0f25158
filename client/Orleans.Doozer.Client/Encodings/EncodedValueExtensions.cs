namespace Orleans.Doozer;

/// <summary>Reads the values that Doozer's grain storage, or <c>doozer put</c> with an option, has encoded.</summary>
public static class EncodedValueExtensions
{
    /// <summary>
    /// Decrypts and decompresses a file's value. A plain value is returned unchanged. For a grain's state, the result is what the
    /// storage's serializer wrote, which is JSON by default.
    /// </summary>
    /// <param name="file">The file.</param>
    /// <param name="keys">The keys, or null for those of <c>DOOZER_ENCRYPTION_KEY</c> or <c>DOOZER_ENCRYPTION_KEY_FILE</c>.</param>
    /// <exception cref="FormatException">The value is damaged, or its key is missing.</exception>
    public static ReadOnlyMemory<byte> DecodeValue(this DoozerEntry file, EncryptionKeys? keys = null)
    {
        ArgumentNullException.ThrowIfNull(file);
        try
        {
            return ValueCodec.Create(keys).Decode(file.Path, file.Value);
        }
        catch (ValueCodecException exception)
        {
            throw new FormatException($"{exception.Message}.");
        }
    }
}
