namespace Orleans.Doozer;

/// <summary>
/// Compresses and encrypts values for grain storage, the configuration source and the CLI. A value's prefix names its encoding.
/// Compression comes first, and each encoding is applied at most once. Every failure is a <see cref="ValueCodecException"/>.
/// </summary>
/// <param name="findKeys">Returns the keys, or null. It is called only when a key is needed.</param>
internal sealed class ValueCodec(Func<EncryptionKeys?> findKeys)
{
    /// <summary>The maximum size of a decoded value.</summary>
    public const int MaxBytes = Gzip.MaxPlainBytes;

    private readonly Lazy<EncryptionKeys?> _keys = new(findKeys, LazyThreadSafetyMode.PublicationOnly);

    /// <summary>Creates a codec with the keys that the application specifies, or else with those of the process.</summary>
    public static ValueCodec Create(EncryptionKeys? keys = null) => new(() => keys ?? ProcessKeys.Shared.Get());

    public static bool IsCompressed(ReadOnlySpan<byte> value) => value.StartsWith(Gzip.Prefix);

    public static bool IsEncrypted(ReadOnlySpan<byte> value) => EncryptedValue.HasPrefix(value);

    public static bool IsEncoded(ReadOnlySpan<byte> value) => IsCompressed(value) || IsEncrypted(value);

    /// <summary>Returns the ID of a value's key, or null if the value is not encrypted. This needs no key.</summary>
    public static string? FindKeyId(string path, ReadOnlySpan<byte> value)
    {
        try
        {
            return IsEncrypted(value) ? new Jwe(value).KeyId : null;
        }
        catch (FormatException exception)
        {
            throw Undecodable(path, exception);
        }
    }

    /// <summary>Returns the current keys, of which there may be none.</summary>
    public EncryptionKey[] LoadKeys()
    {
        try
        {
            return _keys.Value?.Load() ?? [];
        }
        catch (FormatException exception)
        {
            throw new ValueCodecException(exception.Message);
        }
    }

    /// <summary>Returns the key that encrypts.</summary>
    public EncryptionKey RequireFirstKey() => LoadKeys().FirstOrDefault() ?? throw new ValueCodecException(
        $"no encryption key is set; set {EncryptionKeys.FileVariable} to the application's key file, "
        + $"or first {EncryptionKeys.GenerateHint}");

    public bool HasKey(string id) => Array.Exists(LoadKeys(), key => key.Id == id);

    /// <summary>Returns a value that decodes to exactly these bytes.</summary>
    public ReadOnlyMemory<byte> Encode(string path, ReadOnlyMemory<byte> plain, bool compress, bool encrypt) =>
        Encode(path, plain, compress, encrypt, out _);

    /// <summary>Encodes a value, and reports the encoding that it received.</summary>
    public ReadOnlyMemory<byte> Encode(
        string path, ReadOnlyMemory<byte> plain, bool compress, bool encrypt, out ValueEncoding encoding)
    {
        // Bytes that merely start with one of the prefixes are wrapped, because a reader would try to decode them.
        var isAmbiguous = IsEncoded(plain.Span);
        var value = plain;
        if (isAmbiguous || compress)
        {
            RequireDecodable(path, plain);
            value = isAmbiguous ? Gzip.Compress(plain.Span) : Gzip.CompressIfSmaller(plain);
        }

        var key = encrypt ? RequireFirstKey() : null;
        encoding = new(IsCompressed(value.Span), key?.Id);
        return key is null ? value : Encrypt(path, value, key);
    }

    /// <summary>Encrypts a stored value with the first key instead of an earlier one. A compression stays.</summary>
    public ReadOnlyMemory<byte> Encrypt(string path, ReadOnlyMemory<byte> value) =>
        Encrypt(path, Decrypt(path, value), RequireFirstKey());

    /// <summary>Encrypts a value that is not encoded with a specific key instead of the first.</summary>
    public ReadOnlyMemory<byte> EncryptWith(string path, ReadOnlyMemory<byte> plain, string keyId)
    {
        var key = Array.Find(LoadKeys(), each => each.Id == keyId)
            ?? throw new ValueCodecException($"{path} cannot be encrypted: this process lacks key {keyId}; add it to its keys");
        return Encrypt(path, plain, key);
    }

    /// <summary>Removes a stored value's encryption and compression, if it has any.</summary>
    public ReadOnlyMemory<byte> Decode(string path, ReadOnlyMemory<byte> value) => Decode(path, value, out _);

    /// <summary>Decodes a stored value, and reports the encoding that it had.</summary>
    public ReadOnlyMemory<byte> Decode(string path, ReadOnlyMemory<byte> value, out ValueEncoding encoding)
    {
        var content = Decrypt(path, value, out var keyId);
        encoding = new(IsCompressed(content.Span), keyId);
        if (!encoding.IsCompressed)
        {
            return content;
        }

        try
        {
            return Gzip.Decompress(content.Span, MaxBytes);
        }
        catch (FormatException exception)
        {
            throw Undecodable(path, exception);
        }
    }

    /// <summary>Removes only a stored value's encryption.</summary>
    public ReadOnlyMemory<byte> Decrypt(string path, ReadOnlyMemory<byte> value) => Decrypt(path, value, out _);

    private static byte[] Encrypt(string path, ReadOnlyMemory<byte> content, EncryptionKey key)
    {
        RequireDecodable(path, content);
        return Jwe.Encrypt(content.Span, key);
    }

    private ReadOnlyMemory<byte> Decrypt(string path, ReadOnlyMemory<byte> value, out string? keyId)
    {
        keyId = null;
        if (!IsEncrypted(value.Span))
        {
            return value;
        }

        try
        {
            var jwe = new Jwe(value.Span);
            var key = FindKey(jwe.KeyId);
            keyId = key.Id;
            var content = jwe.Decrypt(key);
            RequireDecodable(path, content);
            return content;
        }
        catch (FormatException exception)
        {
            throw Undecodable(path, exception);
        }
    }

    private static ValueCodecException Undecodable(string path, FormatException cause) =>
        new($"{path} cannot be decoded: {cause.Message}");

    private static void RequireDecodable(string path, ReadOnlyMemory<byte> plain)
    {
        if (plain.Length > MaxBytes)
        {
            throw new ValueCodecException(
                $"{path} has {plain.Length} bytes, but at most {MaxBytes >> 20} MiB can be compressed or encrypted; "
                + "keep it in a database or blob storage");
        }
    }

    private EncryptionKey FindKey(string id)
    {
        EncryptionKey[] keys;
        try
        {
            keys = LoadKeys();
        }
        catch (ValueCodecException exception)
        {
            throw Missing(exception.Message);
        }

        if (keys.Length == 0)
        {
            throw Missing($"no key is set; set {EncryptionKeys.FileVariable} to a file that contains it");
        }

        return Array.Find(keys, key => key.Id == id) ?? throw Missing(
            $"this process has only {string.Join(", ", keys.Select(key => key.Id))}; add the missing key to its keys");

        FormatException Missing(string cause) => new($"it is encrypted with key {id}, but {cause}");
    }
}
