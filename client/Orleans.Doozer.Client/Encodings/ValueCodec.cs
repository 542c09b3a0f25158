namespace Orleans.Doozer;

/// <summary>
/// Compresses and encrypts values for grain storage, the configuration source and the CLI. A value's prefix names its encoding.
/// Compression comes first, and each encoding is applied at most once. Every failure is a <see cref="ValueCodecException"/>.
/// </summary>
/// <param name="findKeys">Returns the keys, or null. It is called only when a key is needed, and again after a failure.</param>
/// <param name="warn">Receives a warning when a changed key file is invalid.</param>
internal sealed class ValueCodec(Func<EncryptionKeys?> findKeys, Action<string>? warn = null)
{
    /// <summary>The maximum size of a decoded value.</summary>
    public const int MaxBytes = 16 << 20;

    // Compressing a smaller value of Orleans' JSON saves next to nothing; see docs/performance.md.
    private const int MinBytesToCompress = 256;

    private readonly Lazy<EncryptionKeys?> _keys = new(findKeys, LazyThreadSafetyMode.PublicationOnly);
    private string? _reportedProblem;

    /// <summary>Creates a codec with the keys that the application specifies, or else with those of the environment.</summary>
    public static ValueCodec Create(EncryptionKeys? keys = null, Action<string>? warn = null) =>
        new(() => keys ?? EncryptionKeys.FromEnvironment(Environment.GetEnvironmentVariable), warn);

    public static bool IsCompressed(ReadOnlySpan<byte> value) => value.StartsWith(Gzip.Prefix);

    public static bool IsEncrypted(ReadOnlySpan<byte> value) => Jwe.HasPrefix(value);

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

    /// <summary>Returns the key that encrypts.</summary>
    public EncryptionKey RequireFirstKey() => LoadKeys().FirstOrDefault() ?? throw new ValueCodecException(
        $"no encryption key is set; set {EncryptionKeys.FileVariable} to the application's key file, "
        + $"or first {EncryptionKeys.GenerateHint}");

    public bool HasKey(string id) => Array.Exists(LoadKeys(), key => key.Id == id);

    /// <summary>Returns a value that <see cref="Decode"/> turns into exactly these bytes.</summary>
    public ReadOnlyMemory<byte> Encode(string path, ReadOnlyMemory<byte> plain, bool compress, bool encrypt)
    {
        // Bytes that merely start with one of the prefixes are wrapped, because a reader would try to decode them.
        var isAmbiguous = IsEncoded(plain.Span);
        var value = plain;
        if (isAmbiguous || (compress && plain.Length >= MinBytesToCompress))
        {
            RequireDecodable(path, plain);
            var compressed = Gzip.Compress(plain.Span);
            if (isAmbiguous || compressed.Length < plain.Length)
            {
                value = compressed;
            }
        }

        return encrypt ? Encrypt(path, value) : value;
    }

    /// <summary>Encrypts a stored value with the first key instead of an earlier one. A compression stays.</summary>
    public ReadOnlyMemory<byte> Encrypt(string path, ReadOnlyMemory<byte> value)
    {
        var content = Decrypt(path, value);
        RequireDecodable(path, content);
        return Jwe.Encrypt(content.Span, RequireFirstKey());
    }

    /// <summary>Removes a stored value's encryption and compression, if it has any.</summary>
    public ReadOnlyMemory<byte> Decode(string path, ReadOnlyMemory<byte> value)
    {
        var content = Decrypt(path, value);
        if (!IsCompressed(content.Span))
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
    public ReadOnlyMemory<byte> Decrypt(string path, ReadOnlyMemory<byte> value)
    {
        if (!IsEncrypted(value.Span))
        {
            return value;
        }

        try
        {
            var jwe = new Jwe(value.Span);
            var content = jwe.Decrypt(FindKey(jwe.KeyId));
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

    private EncryptionKeys? OpenKeys()
    {
        try
        {
            return _keys.Value;
        }
        catch (FormatException exception)
        {
            throw new ValueCodecException(exception.Message);
        }
    }

    private EncryptionKey[] LoadKeys()
    {
        if (OpenKeys() is not { } source)
        {
            return [];
        }

        var keys = source.Load();
        var problem = source.Problem;
        var reported = Interlocked.Exchange(ref _reportedProblem, problem);
        if (problem is not null && problem != reported)
        {
            warn?.Invoke($"The previous encryption keys stay in use, because {problem}.");
        }

        return keys;
    }
}
