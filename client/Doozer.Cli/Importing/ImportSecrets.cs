using Doozer.Cli.Copies;
using Doozer.Cli.Secrets;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>Decides which values of an import are secret, and encrypts and decrypts them.</summary>
internal sealed class ImportSecrets(ValueCodec codec, string prefix, IEnumerable<string> patterns)
{
    private readonly List<Pattern> _patterns = [.. patterns.Distinct().Select(pattern => Parse(prefix, pattern))];

    /// <summary>Gets whether the input has .NET settings. The keys of other formats are settings only within /config.</summary>
    internal bool HoldsSettings { get; init; }

    internal IReadOnlyList<SettingPattern> Patterns => _patterns.ConvertAll(pattern => pattern.Setting);

    /// <summary>Returns the patterns that match no path. A misspelled one would leave a secret in plaintext.</summary>
    internal IEnumerable<string> FindUnused(IEnumerable<string> paths) =>
        _patterns.Where(pattern => !paths.Any(path => IsMatch(pattern, path))).Select(pattern => pattern.Setting.Text);

    /// <summary>Determines whether a file must be encrypted, and its values must not be printed.</summary>
    internal bool IsSecret(string path, ByteString? old) =>
        IsEncrypted(old) || _patterns.Exists(pattern => IsMatch(pattern, path));

    /// <summary>Determines whether a pattern names a setting, which may then be a secret even if the pattern misses it.</summary>
    internal bool IsNamed(string path) => _patterns.Exists(pattern => pattern.Setting.Names(path));

    internal static bool IsEncrypted(ByteString? value) => value is not null && ValueCodec.IsEncrypted(value.Span);

    /// <exception cref="ValueCodecException">The value is damaged, or its key is missing.</exception>
    internal ByteString Decode(string path, ByteString value) =>
        UnsafeByteOperations.UnsafeWrap(codec.Decode(path, value.Memory));

    /// <summary>
    /// Determines whether the input is ciphertext that is compared by its bytes, so that an export imports without the key. That
    /// excludes a file with another key, because replacing it could undo a rotation.
    /// </summary>
    internal bool IsOpaque(string path, ByteString old, ByteString value)
    {
        if (ValueCodec.FindKeyId(path, value.Span) is not { } key || codec.HasKey(key))
        {
            return false;
        }

        return !IsEncrypted(old) || ValueCodec.FindKeyId(path, old.Span) == key;
    }

    /// <summary>Encrypts a value of the input. Ciphertext passes through, and is verified if its key is known.</summary>
    /// <exception cref="ValueCodecException">The value cannot be stored encrypted.</exception>
    internal ByteString Encrypt(string path, ByteString value)
    {
        if (ValueCodec.FindKeyId(path, value.Span) is { } key)
        {
            if (codec.HasKey(key))
            {
                codec.Decode(path, value.Memory);
            }

            return value;
        }

        if (!EncodableFiles.Contains(path))
        {
            throw new ValueCodecException($"{path} {EncodableFiles.Refusal}; use another --prefix");
        }

        return UnsafeByteOperations.UnsafeWrap(codec.Encrypt(path, value.Memory));
    }

    private static Pattern Parse(string prefix, string pattern)
    {
        string absolute = pattern.StartsWith('/') ? pattern : $"{prefix.TrimEnd('/')}/{pattern}";
        if (!Glob.TryParse(absolute.ToUpperInvariant(), out Glob? glob))
        {
            throw new UsageException(
                $"import: --encrypt: '{ServerError.Printable(pattern)}' is not a glob; write it like 'ConnectionStrings/**'",
                "import");
        }

        return new(glob, new(pattern, prefix, absolute));
    }

    // The keys of settings are case-insensitive, and a stored file keeps its spelling.
    private bool IsMatch(Pattern pattern, string path)
    {
        if (pattern.Glob.IsMatch(path.ToUpperInvariant()))
        {
            return true;
        }

        bool isSetting = HoldsSettings || EncodableFiles.IsSetting(path);
        return isSetting && pattern.Setting.MatchesKeyOf(path);
    }

    private sealed record Pattern(Glob Glob, SettingPattern Setting);
}
