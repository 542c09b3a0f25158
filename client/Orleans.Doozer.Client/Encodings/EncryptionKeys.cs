using System.Buffers.Text;
using System.Security.Cryptography;
using Orleans.Doozer.Security;

namespace Orleans.Doozer;

/// <summary>
/// The keys with which an application encrypts and decrypts settings and grain state. The first key encrypts, and all keys
/// decrypt. The nodes never receive them. This class is thread-safe.
/// </summary>
public sealed class EncryptionKeys
{
    internal const string KeyVariable = "DOOZER_ENCRYPTION_KEY";
    internal const string FileVariable = "DOOZER_ENCRYPTION_KEY_FILE";
    internal const string GenerateHint = "generate a key with 'doozer secret --encryption-key'";

    private static readonly TimeSpan ReloadInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private readonly string? _file;
    private readonly TimeProvider _time;
    private EncryptionKey[] _keys;
    private long _loadedAt;
    private volatile string? _problem;

    private EncryptionKeys(EncryptionKey[] keys, string? file = null, TimeProvider? time = null)
    {
        _keys = keys;
        _file = file;
        _time = time ?? TimeProvider.System;
        _loadedAt = _time.GetTimestamp();
    }

    /// <summary>Gets why the file could not be reloaded, or null. The previous keys stay in use meanwhile.</summary>
    internal string? Problem => _problem;

    /// <summary>Generates a key, as <c>doozer secret --encryption-key</c> does: 64 random bytes in base64url.</summary>
    public static string Generate() => Base64Url.EncodeToString(RandomNumberGenerator.GetBytes(EncryptionKey.KeyBytes));

    /// <summary>Parses one or more keys, separated by line breaks, spaces or commas.</summary>
    /// <exception cref="FormatException">The text has no key, or an invalid one.</exception>
    public static EncryptionKeys Parse(string keys)
    {
        ArgumentNullException.ThrowIfNull(keys);
        return new(ParseList(keys, "the text"));
    }

    /// <summary>Reads a file with one key on each line. A change of the file takes effect within a second.</summary>
    /// <param name="file">The path of the file.</param>
    /// <param name="time">The clock, or null for the system clock.</param>
    /// <exception cref="FormatException">The file cannot be read, or has no key or an invalid one.</exception>
    public static EncryptionKeys FromFile(string file, TimeProvider? time = null)
    {
        ArgumentException.ThrowIfNullOrEmpty(file);
        return new(ReadFile(file), Path.GetFullPath(file), time);
    }

    /// <summary>Reads the keys that the environment specifies, or returns null if it specifies none.</summary>
    /// <exception cref="FormatException">The keys are invalid.</exception>
    internal static EncryptionKeys? FromEnvironment(Func<string, string?> variable)
    {
        var keys = variable(KeyVariable) ?? "";
        var file = SettingText.Unquote(variable(FileVariable) ?? "");
        if (keys.Length > 0 && file.Length > 0)
        {
            throw new FormatException($"{KeyVariable} and {FileVariable} are both set; unset one of them");
        }

        if (file.Length > 0)
        {
            return FromFile(file);
        }

        return keys.Length > 0 ? new(ParseList(keys, KeyVariable)) : null;
    }

    /// <summary>Returns the current keys. There is at least one.</summary>
    internal EncryptionKey[] Load()
    {
        lock (_lock)
        {
            if (_file is not null && _time.GetElapsedTime(_loadedAt) >= ReloadInterval)
            {
                Reload(_file);
            }

            return _keys;
        }
    }

    private static EncryptionKey[] ReadFile(string file)
    {
        try
        {
            return ParseList(File.ReadAllText(file), file);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            // The cause quotes the path, which may be a misplaced key.
            var cause = IdentitySettings.IsEvidentlyPath(file) ? exception.Message.TrimEnd('.') : "it was not found";
            throw new FormatException(
                $"the file of the encryption keys cannot be read: {cause}; set {FileVariable} to the path of a readable file");
        }
    }

    private static EncryptionKey[] ParseList(string text, string source)
    {
        var keys = new List<EncryptionKey>();

        // Concatenated files have a byte order mark before each key.
        foreach (var item in SettingText.SplitList(text.Replace('\uFEFF', ' ')))
        {
            if (!Base64Url.IsValid(item, out var length) || length != EncryptionKey.KeyBytes)
            {
                throw new FormatException(
                    $"encryption key {keys.Count + 1} in {source} is not {EncryptionKey.KeyBytes} bytes in base64url; "
                    + $"copy the whole key, or {GenerateHint}");
            }

            keys.Add(new(Base64Url.DecodeFromChars(item)));
        }

        if (keys.Count == 0)
        {
            throw new FormatException($"{source} contains no encryption key; {GenerateHint}");
        }

        return [.. keys];
    }

    private void Reload(string file)
    {
        try
        {
            _keys = ReadFile(file);
            _problem = null;
        }
        catch (FormatException exception)
        {
            _problem = exception.Message;
        }

        _loadedAt = _time.GetTimestamp();
    }
}
